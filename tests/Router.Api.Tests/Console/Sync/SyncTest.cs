using System.Text.Json;
using Mesh.Features.Chats.Storage;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using Router.Api.Tests.State;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console.Sync;

/// <summary>A router with the users ann and bob, which can be restarted at its address. Each page is another browser.</summary>
public abstract class SyncTest(Browser browser) : ConsoleTest(browser)
{
    protected static readonly byte[] PngBytes = File.ReadAllBytes(RecordedChats.FileOf("plain.png"));

    private readonly Dictionary<string, string> _keys = [];
    private RouterHost? _host;

    internal RouterHost Host => _host!;
    internal ChatLimits Limits { get; set; } = new();
    internal IUserData Chats => Host.Services.GetServices<IUserData>().Single(data => data.Name == "chats");
    protected string ChatFile => Path.Combine(Data, "keyed", SqliteDatabase.FileName);

    protected Task<List<string>> SyncingAsync() => Host.Store.OwnersAsync("chat_users");

    private string KeyFile => Path.Combine(Data, "keys");

    public override async Task DisposeAsync()
    {
        Forget("Failed to load resource");
        await (_host?.DisposeAsync() ?? default);
        await base.DisposeAsync();
    }

    protected async Task<IPage> BrowserAsync(string user = "ann", int width = 1400, string path = "")
    {
        if (_host is null)
        {
            foreach (var name in new[] { "ann", "bob" })
                _keys[name] = new ApiKeyFile(KeyFile).Add(name);
            await StartAsync("http://127.0.0.1:0");
        }
        return await OpenAsync(width: width, height: 800, address: new(path == "" ? LinkOf(user) : Host.Address + path));
    }

    protected string LinkOf(string user) => $"{Host.Address}#key={_keys[user]}";

    protected async Task SignInAsync(IPage page, string user)
    {
        await page.GotoAsync($"{Host.Address}console/page/base.css");
        await page.GotoAsync(LinkOf(user));
        var stored = await page.EvaluateAsync<string?>("""async () => (await import("/console/page/key.js")).getKey()""");
        // A browser that has another user asks first.
        if (stored is { Length: > 0 } && stored != _keys[user])
            await page.RunAndWaitForResponseAsync(() => Button(page, "Change user").ClickAsync(), response => response.Request.IsNavigationRequest);
        await Expect(page.Locator("#sync-state")).Not.ToBeEmptyAsync();
    }

    /// <summary>Two browsers of ann, who syncs, with one chat open.</summary>
    protected async Task<(IPage, IPage)> TwoAsync()
    {
        var desk = await BrowserAsync();
        await AskAsync(desk, "One");
        await TurnOnAsync(desk);
        var laptop = await BrowserAsync();
        await Titles(laptop).ClickAsync();
        await Expect(Questions(laptop)).ToHaveTextAsync(["One"]);
        return (desk, laptop);
    }

    protected async Task RestartAsync(Action? meanwhile = null)
    {
        var address = Host.Address.GetLeftPart(UriPartial.Authority);
        await Host.DisposeAsync();
        meanwhile?.Invoke();
        await StartAsync(address);
    }

    /// <summary>Waits until the mesh has just these questions, of all users.</summary>
    protected Task StoredAsync(params string[] questions) => Eventually.AnswersAsync(async () =>
    {
        var chats = await Chats.ExportAsync(await SyncingAsync(), default)!.Where(item => item.TryGetProperty("messages", out _)).ToListAsync();
        var messages = chats.SelectMany(chat => chat.GetProperty("messages").EnumerateArray()).ToLookup(message => TextOf(message, "role") == "user");
        return messages[true].Select(message => TextOf(message, "content")).Order().SequenceEqual(questions.Order())
            && messages[false].Count(message => message.TryGetProperty("finish", out _)) == questions.Length;
    }, $"the mesh has {string.Join(", ", questions)}");

    protected static async Task TurnOnAsync(IPage page)
    {
        await Button(page, "Turn on sync").ClickAsync();
        await Button(page, "Turn on").ClickAsync();
        await StateAsync(page, "Synced");
    }

    protected static Task StateAsync(IPage page, string state) => Expect(page.Locator("#sync-state")).ToHaveTextAsync(state);

    protected static ILocator Questions(IPage page) => page.Locator(".question");

    /// <summary>As at a laptop that is alone: it answers, and has no chats.</summary>
    protected static Task CutAsync(IPage page) => page.RouteAsync(url => url.Contains("/mesh/chats", StringComparison.Ordinal), route => route.AbortAsync());

    protected static Task MendAsync(IPage page) => page.UnrouteAllAsync();

    private static string? TextOf(JsonElement message, string field) => message.GetProperty(field).GetString();

    private async Task StartAsync(string address) => _host = await RouterHost.StartAsync(
        Loop, app => app.Services.AddSingleton(Limits), RunningClock.Setting,
        $"--urls={address}", $"--Mesh:Data={Path.Combine(Data, "keyed")}", $"--Mesh:ApiKeysFile={KeyFile}");
}
