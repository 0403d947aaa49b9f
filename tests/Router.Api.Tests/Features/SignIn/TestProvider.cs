using Mesh.Store;
using Mesh.Testing;
using Mesh.Testing.Npm;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Router.Api.Tests.Features.SignIn;

/// <summary>
/// npm's oidc-provider on a free loopback port, as a class fixture. It knows every account.
/// One whose name starts with <c>admin</c> is an admin, one that starts with <c>guest</c> is not admitted, and any other is a user.
/// </summary>
public sealed class TestProvider : IAsyncLifetime, IDisposable
{
    public const string Audience = "api://mesh";
    private const string Packages = """{ "private": true, "type": "module", "dependencies": { "oidc-provider": "9.16.1" } }""";

    private readonly HttpClient _client = new() { BaseAddress = new($"http://127.0.0.1:{Ports.Free(1)[0]}") };
    private ChildProcess? _process;
    private string? _missing, _script;

    public Uri Address => _client.BaseAddress!;

    /// <summary>A router's arguments. The test is skipped where npm is missing.</summary>
    public string[] Settings
    {
        get
        {
            Skip.If(_missing is not null, _missing);
            return
            [
                $"--Mesh:Oidc:Authority={Address}", $"--Mesh:Oidc:Audience={Audience}", "--Mesh:Oidc:ClientId=console",
                "--Mesh:Oidc:ClientSecret=console-secret", "--Mesh:Oidc:Users=Staff; Mesh.User", "--Mesh:Oidc:Admins=Mesh.Admin",
            ];
        }
    }

    public async Task InitializeAsync()
    {
        (var packages, _missing) = await NpmPackages.FindAsync(Packages);
        if (packages is null)
            return;
        _script = Path.Combine(packages.Folder, $"{Guid.NewGuid():n}.mjs");
        File.Copy(Path.Combine(AppContext.BaseDirectory, "Features", "SignIn", "provider.mjs"), _script);
        _process = new(NpmPackages.Node, [_script], packages.Folder, [new("PORT", $"{Address.Port}")], comesBack: false);
        await Eventually.HoldsAsync(() => _process.Lines.Contains("listening") || _process.ExitCode is not null, "the provider listens");
        Assert.True(_process.ExitCode is null, string.Join('\n', _process.Lines));
    }

    /// <summary>A router that takes this provider's sign-ins, and has no file of keys.</summary>
    /// <param name="store">Of the sessions, which routers may share.</param>
    internal Task<RouterHost> StartRouterAsync(
        string data, Database? store = null, Action<WebApplicationBuilder>? configure = null, params string[] settings) =>
        RouterHost.StartAsync(new ScriptedLoop(), builder =>
        {
            if (store is not null)
                builder.Services.AddSingleton(store);
            configure?.Invoke(builder);
        }, [$"--Mesh:Data={data}", RunningClock.Setting, .. Settings, .. settings]);

    /// <param name="claims">They replace those of the account.</param>
    /// <param name="issuer">Another issuer, which has the same keys.</param>
    public Task<string> TokenAsync(string account, string audience = Audience, object? claims = null, string? issuer = null) =>
        AskAsync("token", new { name = account, audience, claims, other_issuer = issuer });

    /// <summary>Registers a console, so that browsers may return to it. It ends the provider's own sessions.</summary>
    public Task AllowAsync(Uri console) => AskAsync("change", new { redirect = $"{console.AbsoluteUri.TrimEnd('/')}/console/signed-in" });

    /// <summary>Replaces the signing key, and withdraws the old one.</summary>
    public Task RotateAsync() => AskAsync("change", new { rotate = true });

    public Task SetDownAsync(bool down) => AskAsync("change", new { down });

    /// <summary>Fills the provider's form. An empty account cancels.</summary>
    public static async Task LogInAsync(IPage page, string account)
    {
        await page.GetByLabel("Account", new() { Exact = true }).FillAsync(account);
        await page.Keyboard.PressAsync("Enter");
    }

    public async Task DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        if (_script is not null)
            File.Delete(_script);
    }

    public void Dispose() => _client.Dispose();

    private async Task<string> AskAsync(string route, object body)
    {
        Skip.If(_missing is not null, _missing);
        using var response = await _client.PostAsJsonAsync($"/test/{route}", body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return text;
    }
}
