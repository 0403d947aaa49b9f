using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Pictures;

/// <summary>How a new mesh gets into the state of each picture.</summary>
internal static class Scenes
{
    public static readonly Dictionary<string, Func<Scene, Task>> All = new()
    {
        ["console"] = ChatAsync,
        ["dashboard-trace"] = TraceAsync,
        ["governance"] = GovernanceAsync,
        ["learning"] = LearningAsync,
        ["machines"] = MachinesAsync,
        ["requests"] = RequestsAsync,
    };

    private static async Task ChatAsync(Scene scene)
    {
        var home = scene.Add();
        await ServeAsync(home, home.Catalogue(scene.Model, "smollm2"));
        await ModelsAreReadyAsync(home);
        var page = await scene.OpenConsoleAsync(home, "Chat", height: 600);
        // Greedy answers are the same in each run.
        await page.Locator("#open-settings").ClickAsync();
        await page.Locator("#temperature").FillAsync("0");
        await page.Locator("#max_tokens").FillAsync("120");
        await page.Keyboard.PressAsync("Escape");
        foreach (var question in (string[])["Why is the sky blue?", "Give me a recipe for pancakes.", "Write a Python function that reverses a string."])
        {
            await page.Locator("#talks .new-chat").ClickAsync();
            await page.Locator("#usual-examples").GetByText(question).ClickAsync();
            await Expect(page.Locator(".turn:last-child .finish")).Not.ToBeEmptyAsync();
        }
        await Expect(page.Locator("#conversations .name")).ToHaveCountAsync(3);
        await Expect(page.Locator(".answer pre")).Not.ToHaveCountAsync(0);
        await scene.TakeAsync();
    }

    private static async Task TraceAsync(Scene scene)
    {
        var home = scene.Add();
        home.StartAppHost();
        var login = new Uri(await home.SaysAsync(@"http://\S+/login\?t=\w+"));
        await ModelsAreReadyAsync(home);
        // The first request also compiles code.
        await home.PostAsync("/v1/completions", new { prompt = "17 + 25 =", max_tokens = 8 });
        await home.ChatAsync("mesh", "Define river.", tokens: 32);
        var page = await scene.OpenAsync($"{login}", height: 720);
        await page.Locator("a[href='/traces']").First.ClickAsync();
        await page.GetByText("POST /v1/chat/completions").First.ClickAsync();
        await page.GetByText("expert lexicon").First.ClickAsync();
        await Expect(page.GetByText("mesh.expert", new() { Exact = true })).ToBeVisibleAsync();
        await scene.TakeAsync();
    }

    /// <summary>The proposal is that of docs/guides/governance.md.</summary>
    private static async Task GovernanceAsync(Scene scene)
    {
        var home = scene.Add();
        await ServeAsync(home);
        await ModelsAreReadyAsync(home);
        await home.RunAsync("propose", "ensemble", "--k", "3", "--reason", "three experts are enough");
        var page = await scene.OpenConsoleAsync(home, "Governance", height: 660);
        await Expect(page.Locator("#waiting")).ToContainTextAsync("The checks passed");
        await Expect(page.Locator("#waiting").GetByRole(AriaRole.Button, new() { Name = "Approve" })).ToBeEnabledAsync();
        await scene.TakeAsync();
    }

    /// <summary>An answer is liked if it has an accepted word.</summary>
    private static async Task LearningAsync(Scene scene)
    {
        var home = scene.Add();
        await home.RunAsync("models", "pull", "preset:smollm2", "--from", scene.Model);
        await ServeAsync(home, "preset:smollm2");
        await ModelsAreReadyAsync(home);
        var questions = File.ReadLines(Path.Combine(Checkout.Root, "bench", "answers", "kept-back.jsonl")).Select(line => JsonElement.Parse(line))
            .GroupBy(line => $"{line.GetProperty("domain")}").SelectMany(domain => domain.Take(4));
        foreach (var line in questions)
        {
            var answer = await home.ChatAsync("mesh", $"{line.GetProperty("question")}", tokens: 120);
            var text = $"{answer.GetProperty("choices")[0].GetProperty("message").GetProperty("content")}";
            var isRight = line.GetProperty("accept").EnumerateArray()
                .Any(word => Regex.IsMatch(text, $@"(?<!\w){Regex.Escape($"{word}")}(?!\w)", RegexOptions.IgnoreCase));
            await home.PostAsync("/mesh/feedback", new { completion_id = $"{answer.GetProperty("id")}", vote = isRight ? "up" : "down" });
        }
        var page = await scene.OpenConsoleAsync(home, "Learning", height: 520);
        await Expect(page.Locator("#learned tbody tr")).ToHaveCountAsync(6);
        await scene.TakeAsync();
    }

    private static async Task MachinesAsync(Scene scene)
    {
        // Two such budgets are too small for the model, and three are enough.
        const long Third = 100_000_000;
        var home = scene.Add(Third);
        await ServeAsync(home, home.Catalogue(scene.Model, "smollm2"), "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={Ports.Free(1)[0]}");
        await home.ShowsAsync("/governance/machines", "a gateway is up", machines => $"{machines}".Contains("\"address\""));
        await JoinAsync("attic", Third);
        await JoinAsync("mini", Third);
        await home.ShowsAsync("/mesh/map", "the model runs in three stages", map => map.GetProperty("chains").EnumerateArray()
            .Any(chain => chain.GetProperty("stages").GetArrayLength() == 3 && chain.GetProperty("state").ValueEquals("ready")));
        // It has room for a bundled model, but not for a stage.
        var laptop = await JoinAsync("laptop", 30_000_000, "--models", Checkout.Model("code"));
        await ModelsAreReadyAsync(home, count: 2);
        await laptop.ShowsAsync("/v1/models", "the laptop reaches the model", models => $"{models}".Contains("smollm2"));

        var page = await scene.OpenConsoleAsync(home, "Machines", height: 900);
        await Expect(page.Locator("#map ol li")).ToHaveCountAsync(3);
        // The answer goes on until its response is closed.
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/completions")
        {
            Content = JsonContent.Create(new { model = "smollm2", prompt = "Once upon a time", max_tokens = 2000, ignore_eos = true, stream = true }),
        };
        using var answer = (await laptop.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).EnsureSuccessStatusCode();
        await IsOnItsWayAsync();
        await scene.TakeAsync(page.Locator("#map"), IsOnItsWayAsync);

        Task IsOnItsWayAsync() => Expect(page.Locator("#map .told")).ToHaveTextAsync(new Regex(@"^Requests from laptop to \w+, \w+, \w+\.$"));

        async Task<Computer> JoinAsync(string name, long budget, params string[] options)
        {
            var token = Regex.Match(await home.RunAsync("invite", "--name", name, "--own", "--json"), "\"token\": ?\"([^\"]+)").Groups[1].Value;
            var machine = scene.Add(budget);
            machine.Start(["join", token, .. options]);
            await machine.SaysAsync("Connected to");
            return machine;
        }
    }

    /// <summary>Two causes of waiting: the budget holds only one of two models, and one client begins its prompts with the time.</summary>
    private static async Task RequestsAsync(Scene scene)
    {
        const int Rounds = 5;
        var home = scene.Add(budget: 300_000_000);
        await ServeAsync(home, home.Catalogue(scene.Model, "chat", "code"));
        var rules = string.Join(' ', Enumerable.Repeat("You help with a Python project. Keep functions short, name things well, and add a test for each change.", 16));
        for (var round = 0; round < Rounds; round++)
        {
            await home.ChatAsync("chat", $"Name a city with {round + 4} letters.", tokens: 60);
            await home.ChatAsync("code", "Write a function that adds two numbers.", tokens: 25, $"It is 9:1{round}. {rules}");
        }
        var page = await scene.OpenConsoleAsync(home, "Requests", height: 860);
        await Expect(page.Locator("#request-list summary")).ToHaveCountAsync(2 * Rounds);
        await Expect(page.Locator("#causes")).ToContainTextAsync("keeps changing");
        await Expect(page.Locator("#causes")).ToContainTextAsync("evict each other");
        await scene.TakeAsync();
    }

    private static Task ServeAsync(Computer home, params string[] words)
    {
        home.Start(["serve", .. words]);
        // The agent starts last.
        return home.ShowsAsync("/selfprompt/status", "the mesh runs", status => $"{status}".Contains("\"mesh\":\"running\""));
    }

    private static Task ModelsAreReadyAsync(Computer home, int count = 1) => home.ShowsAsync("/mesh/experts", "all models are ready", list =>
        list.GetProperty("experts") is var experts && experts.GetArrayLength() >= count
        && experts.EnumerateArray().All(expert => expert.GetProperty("state").ValueEquals("ready")));
}
