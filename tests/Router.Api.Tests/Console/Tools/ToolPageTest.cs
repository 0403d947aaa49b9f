using System.Collections.Concurrent;
using System.Text.Json;
using Mesh.Testing.Tools;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Tools;

/// <summary>A router with a search and the MCP server "files". Its tools read and write need approval, and the owner allows the others.</summary>
public abstract class ToolPageTest(Browser browser) : ConsoleTest(browser)
{
    protected const string Fails = "(the model fails)";

    protected StandInMcp Files { get; private set; } = null!;
    protected StandInSearxng Searxng { get; private set; } = null!;

    /// <summary>The tool slow returns once this is set.</summary>
    protected TaskCompletionSource<object> Slow { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    protected string[] Ran => [.. Files.Calls.Select(call => $"{call.Tool} {call.Arguments["text"]}")];

    public override async Task DisposeAsync()
    {
        Slow.TrySetResult("");
        await Files.DisposeAsync();
        await Searxng.DisposeAsync();
        await base.DisposeAsync();
    }

    protected override async Task<string[]> PrepareAsync()
    {
        (Files, Searxng) = (await StandInMcp.StartAsync(), await StandInSearxng.StartAsync());
        Files.Add("read", call => $"**Text** of <b>{call.Arguments["text"]}</b> ![](https://example.net/a.png)", "Reads a <b>file</b>.")
            .Add("write", _ => "Written.", "Writes a file.")
            .AddAsync("slow", _ => Slow.Task, "Takes its time.")
            .AddAsync("broken", _ => Task.FromResult<object>(new { content = new[] { new { type = "text", text = "No disk." } }, isError = true }));
        const string Server = "--Mesh:Tools:Servers:files";
        return [$"{Server}:Url={Files.Url}", $"{Server}:Allow:0=slow", $"{Server}:Allow:1=broken", $"--Mesh:Tools:Search={Searxng.Url}"];
    }

    /// <summary>What the model writes in its next turns. It repeats the last.</summary>
    protected void Script(params string[] turns)
    {
        var (next, current) = (new ConcurrentQueue<string>(turns[1..]), "");
        Loop.Answer = turns[0];
        Loop.Before = (i, _) =>
        {
            if (i == 0)
                (current, Loop.Answer) = (Loop.Answer, next.TryDequeue(out var turn) ? turn : Loop.Answer);
            return current == Fails ? throw new InvalidOperationException(Fails) : Task.CompletedTask;
        };
    }

    protected static string Call(string tool, string text) => CallOf($"files__{tool}", $$"""{"text": "{{text}}"}""");

    protected static string CallOf(string name, string arguments) => $"<tool_call>\n{{\"name\": \"{name}\", \"arguments\": {arguments}}}\n</tool_call>";

    protected static ILocator Picker(IPage page) => page.Locator("#pick-tools");

    protected static ILocator Search(IPage page) => page.GetByRole(AriaRole.Switch, new() { Name = "Search" });

    protected static ILocator Box(IPage page, string name) => page.GetByRole(AriaRole.Checkbox, new() { Name = name, Exact = true });

    protected static Task StatesAsync(IPage page, params string[] states) => Expect(page.Locator(".call .state:visible")).ToHaveTextAsync(states);

    protected static async Task AnsweredAsync(IPage page, string text)
    {
        await Expect(Answers(page).Last).ToHaveTextAsync(text);
        await EndAsync(page);
    }

    protected static async Task OpenServerAsync(IPage page)
    {
        await Picker(page).ClickAsync();
        await page.Locator("#tool-servers summary").ClickAsync();
    }

    protected async Task<IPage> OpenWithAsync(params string[] tools)
    {
        var page = await OpenAsync();
        await OpenServerAsync(page);
        foreach (var tool in tools)
            await Box(page, tool).CheckAsync();
        await Button(page, "Done").ClickAsync();
        return page;
    }

    /// <summary>The body of the request that a click sends.</summary>
    protected static async Task<JsonElement> PressAsync(ILocator button)
    {
        var request = await button.Page.RunAndWaitForRequestAsync(() => button.ClickAsync(), IsChat);
        return JsonDocument.Parse(request.PostData!).RootElement;
    }

    protected static bool IsChat(IRequest request) => request.Url.EndsWith("/v1/chat/completions", StringComparison.Ordinal);

    /// <summary>Each message as "role: content".</summary>
    protected static string[] MessagesOf(JsonElement request) =>
        [.. request.GetProperty("messages").EnumerateArray().Select(message => $"{message.GetProperty("role")}: {message.GetProperty("content")}")];
}
