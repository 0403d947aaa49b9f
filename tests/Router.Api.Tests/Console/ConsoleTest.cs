using System.Collections.Concurrent;
using System.Text.Json;
using Deque.AxeCore.Playwright;
using Microsoft.AspNetCore.Builder;
using Microsoft.Playwright;

namespace Router.Api.Tests.Console;

/// <summary>A router of scripted answers and its page in Chromium; a test ends with no error on the page.</summary>
public abstract class ConsoleTest(Browser browser) : IClassFixture<Browser>, IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _errors = [];
    private readonly List<string> _forgotten = [];
    private readonly List<IPage> _pages = [];
    private RouterHost _router = null!;

    protected string Data { get; } = Directory.CreateTempSubdirectory("mesh-console-").FullName;
    internal ScriptedLoop Loop { get; } = new();
    internal RouterHost Router => _router;

    public async Task InitializeAsync() => _router = await RouterHost.StartAsync(
        Experts, Loop, Map, [$"--Mesh:Data={Data}", "--Mesh:Router:ShutdownGrace=00:00:00", RunningClock.Setting, .. await PrepareAsync()]);

    public virtual async Task DisposeAsync()
    {
        foreach (var page in _pages)   // before the router, which they would ask on and on
            await page.Context.CloseAsync();
        await _router.DisposeAsync();
        Directory.Delete(Data, recursive: true);
        var errors = _errors.Where(e => !_forgotten.Any(forgotten => e.Contains(forgotten, StringComparison.Ordinal))).ToList();
        Assert.True(errors.Count == 0, string.Join('\n', errors));
    }

    /// <summary>Null: those that every other test has.</summary>
    internal virtual ScriptedWorkers? Experts => null;

    /// <summary>Starts what the router needs, and returns the settings for it.</summary>
    protected virtual Task<string[]> PrepareAsync() => Task.FromResult<string[]>([]);

    /// <summary>What else the router's address answers.</summary>
    protected virtual void Map(WebApplication app)
    {
    }

    /// <param name="address">Another router than the scripted one.</param>
    protected async Task<IPage> OpenAsync(ColorScheme scheme = ColorScheme.Light, int width = 1366, int height = 657, Uri? address = null)
    {
        var page = await browser.OpenAsync(address ?? _router.Address, _errors, scheme, width, height);
        _pages.Add(page);
        return page;
    }

    protected async Task<IPage> OpenInstrumentsAsync()
    {
        var page = await OpenAsync();
        await Button(page, "Instruments").ClickAsync();
        return page;
    }

    protected async Task<IPage> OpenTabAsync(IPage first)
    {
        Forget("Another page: about:blank");
        var page = await first.Context.NewPageAsync();
        page.PageError += (_, error) => _errors.Enqueue(error);
        await page.GotoAsync(first.Url);
        return page;
    }

    /// <summary>For a test whose page is answered with errors, which Chromium reports. It holds for later ones too: the page asks on until it is closed.</summary>
    protected void Forget(string error) => _forgotten.Add(error);

    protected static ILocator Question(IPage page) => page.GetByLabel("Your question");

    protected static ILocator Button(IPage page, string name) => page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    protected static ILocator Titles(IPage page) => page.Locator("#conversations .name");

    protected static ILocator Answers(IPage page) => page.Locator(".answer .text");

    protected static async Task SetAsync(IPage page, string label, string value)
    {
        await Button(page, "Settings").ClickAsync();
        await page.Locator("#settings").GetByLabel(label).FillAsync(value);
        await page.Keyboard.PressAsync("Escape");
    }

    protected static Task AttachAsync(IPage page, string name, byte[] content) =>
        page.Locator("#files").SetInputFilesAsync(new FilePayload { Name = name, MimeType = "application/octet-stream", Buffer = content });

    protected static async Task EditQuestionAsync(IPage page, string question)
    {
        await Button(page, "Edit the question").First.ClickAsync();
        await page.GetByLabel("Edited question").FillAsync(question);
        await Button(page, "Ask").ClickAsync();
        await EndAsync(page);
    }

    protected static bool IsReadAhead(IRequest request) => request.PostData?.Contains("\"read_ahead\":true", StringComparison.Ordinal) == true;

    protected static bool IsQuestion(IRequest request) => request.Url.EndsWith("/v1/chat/completions", StringComparison.Ordinal) && !IsReadAhead(request);

    /// <summary>Sends a question; the body of its request.</summary>
    protected static async Task<JsonElement> SendAsync(IPage page, string question)
    {
        await Question(page).FillAsync(question);
        var request = await page.RunAndWaitForRequestAsync(() => Question(page).PressAsync("Enter"), IsQuestion);
        return JsonDocument.Parse(request.PostData!).RootElement;
    }

    /// <summary>Sends a question and waits until its answer ended.</summary>
    protected static async Task<JsonElement> AskAsync(IPage page, string question)
    {
        var request = await SendAsync(page, question);
        await EndAsync(page);
        return request;
    }

    protected static Task EndAsync(IPage page) => Assertions.Expect(page.Locator(".turn:last-child .finish")).Not.ToBeEmptyAsync();

    /// <summary>axe finds nothing on the page.</summary>
    protected static async Task CheckAsync(IPage page, string state)
    {
        var result = await page.RunAxe();
        Assert.NotEmpty(result.Passes);
        Assert.True(result.Violations.Length == 0, string.Join("\n", result.Violations.Select(v =>
            $"{state}: {v.Id}: {v.Help}: {string.Join(" | ", v.Nodes.Select(n => n.Html + " " + string.Join(", ", n.Any.Concat(n.All).Concat(n.None).Select(c => c.Message))))}")));
    }

    /// <summary>Tokens of an endless answer until it is stopped.</summary>
    protected void NeverEnd() => Loop.Before = (i, ct) => i < 3 ? Task.CompletedTask : Task.Delay(Timeout.Infinite, ct);
}
