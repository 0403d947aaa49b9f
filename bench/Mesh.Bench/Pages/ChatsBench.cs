using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Hosting;
using Mesh.Bench.Running;
using Microsoft.Playwright;

namespace Mesh.Bench.Pages;

internal static class ChatsBench
{
    public const string Help = """
        A user syncs chats of six messages with a real mesh. Five new browsers open the console in turn, and then one of the chats.
        Then two browsers show one chat, and one of them asks nine questions. All of it runs on this computer, over loopback.
        chats: 100 to 9000, default 5000. CHROMIUM names the browser; default /usr/bin/chromium-headless-shell.
        Targets: a chat is open in a new browser within 2 s, and a message is in the other browser within 2 s.
        """;

    private const int Browsers = 5, Questions = 9, ChatsPerCall = 200;

    /// <summary>Notes when the list is shown, opens a chat, and notes when each question and the end of the sync are shown.</summary>
    private const string Watch = """
        window.times = { questions: {} };
        addEventListener("keydown", () => times.sent = Date.now(), true);
        new MutationObserver(() => {
          const titles = document.querySelectorAll("#conversations .name");
          if (titles.length >= 100 && !times.list) { times.list = performance.now(); titles[0].click(); }
          for (const { textContent } of document.querySelectorAll(".question")) { times.open ??= performance.now(); times.questions[textContent] ??= Date.now(); }
          if (times.open && document.getElementById("sync-state").textContent === "Synced") times.all ??= performance.now();
        }).observe(document, { subtree: true, childList: true });
        """;

    public static async Task<int> RunAsync(string[] args)
    {
        var count = args.Except(["--no-build"]).ToArray().Number(0, "chats", 100, 9000, 5000);
        var chromium = Arguments.File(Environment.GetEnvironmentVariable("CHROMIUM") ?? "/usr/bin/chromium-headless-shell");
        await using var mesh = await LiveMesh.StartAsync("embedded");
        await mesh.ExpertsReadyAsync();
        await StoreAsync(mesh.Router, count);
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = chromium, Args = ["--disable-gpu"] });

        var (pages, starts) = (new List<IPage>(), new List<JsonElement>());
        for (var i = 0; i < Browsers; i++)
        {
            if (pages.Count == 2)
                await pages[0].Context.CloseAsync();
            pages = [.. pages.TakeLast(1), await browser.NewPageAsync(new() { ViewportSize = new() { Width = 1400, Height = 900 } })];
            await pages[^1].AddInitScriptAsync(Watch);
            await pages[^1].GotoAsync(mesh.Router.BaseAddress!.ToString());
            starts.Add(await WaitAsync(pages[^1], "times.all && times"));
        }
        var delays = new List<double>();
        for (var i = 0; i < Questions; i++)
            delays.Add(await AskAsync(pages[0], pages[1], $"What is {i} + 25?"));

        Console.WriteLine($"| with {count} chats | median, s | longest, s |\n| --- | --- | --- |");
        Row("a new browser shows the list", starts.Select(times => times.GetProperty("list").GetDouble()));
        Target.AtMost("Seconds until a chat is open", 2, Row("a chat is open", starts.Select(times => times.GetProperty("open").GetDouble())));
        Row("it has all messages", starts.Select(times => times.GetProperty("all").GetDouble()));
        Target.AtMost("Seconds until the other browser has a message", 2, Row("a question is in the other browser", delays));
        Target.Print();
        return 0;
    }

    private static async Task StoreAsync(HttpClient router, int count)
    {
        using var on = await router.PutAsJsonAsync("/mesh/chats", new { sync = true });
        var epoch = (await on.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("epoch").GetString();
        foreach (var numbers in Enumerable.Range(0, count).Chunk(ChatsPerCall))
        {
            var chats = numbers.Select(i => new { id = $"c{i}", title = $"Chat number {i}", at = 1_700_000_000_000 + i, messages = MessagesOf(i == count - 1) });
            (await router.PostAsJsonAsync("/mesh/chats/exchange", new { epoch, chats })).EnsureSuccessStatusCode().Dispose();
        }

        // The newest chat goes on, so it must leave room in a bundled model's context.
        static IEnumerable<object> MessagesOf(bool isShort) => Enumerable.Range(0, 6).Select(i => new
        {
            key = $"m{i}",
            parent = i == 0 ? null : $"m{i - 1}",
            order = i,
            role = i % 2 == 0 ? "user" : "assistant",
            finish = "stop",
            content = string.Concat(Enumerable.Repeat("word ", isShort ? 1 : i % 2 == 0 ? 15 : 200)),
        });
    }

    /// <returns>Milliseconds from the key to the other page.</returns>
    private static async Task<double> AskAsync(IPage page, IPage other, string question)
    {
        await page.GetByLabel("Your question").FillAsync(question);
        await page.GetByLabel("Your question").PressAsync("Enter");
        var seen = await WaitAsync(other, $"times.questions[{JsonSerializer.Serialize(question)}]");
        await WaitAsync(page, "document.querySelector('.turn:last-child .finish')?.textContent");
        return seen.GetDouble() - await page.EvaluateAsync<double>("times.sent");
    }

    /// <summary>The page's policy forbids Playwright's own waiting, which needs <c>eval</c>.</summary>
    private static async Task<JsonElement> WaitAsync(IPage page, string expression)
    {
        JsonElement? value = null;
        await LiveMesh.EventuallyAsync(async () => (value = await page.EvaluateAsync<JsonElement?>($"({expression}) || null")) is not null, expression);
        return value!.Value;
    }

    /// <returns>The median in seconds.</returns>
    private static double Row(string what, IEnumerable<double> milliseconds)
    {
        double[] seconds = [.. milliseconds.Select(one => one / 1000).Order()];
        Console.WriteLine($"| {what} | {seconds[seconds.Length / 2]:0.00} | {seconds[^1]:0.00} |");
        return seconds[seconds.Length / 2];
    }
}
