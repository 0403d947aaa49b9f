using System.Text.Json;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Http.Security;

namespace Router.Api.Tests.Features.Owner;

/// <summary>The router of a development mesh that requires API keys, and allows one other origin.</summary>
public sealed class OwnedRouter : IAsyncLifetime, IDisposable
{
    public const string AllowedOrigin = "http://localhost:3000";

    private readonly TemporaryFolder _data = new();

    public string Data => _data.Path;
    public SigningKey Ada { get; init; } = SigningKey.Create("ada");
    public ApiKeyFile Keys => new(Path.Combine(Data, "api-keys"));
    public string AdminKey { get; private set; } = "";
    public string UserKey { get; private set; } = "";
    internal RouterHost Router { get; private set; } = null!;

    /// <summary>The router's clock. It runs until a test stops it.</summary>
    internal RunningClock Date { get; } = new();

    /// <summary>The genesis was made by people, though it has the same names and its keys are in the same place.</summary>
    public bool HasOwnGenesis { get; init; }

    /// <summary>The database that it shares with other routers.</summary>
    internal string? Shared { get; init; }

    public async Task InitializeAsync()
    {
        (AdminKey, UserKey) = (Keys.Add("admin", ApiKeyRole.Admin), Keys.Add("phone"));
        Ada.Save(Path.Combine(Directory.CreateDirectory(Path.Combine(Data, "governance", "members")).FullName, "ada.key"));
        using SigningKey ben = SigningKey.Create("ben"), cleo = SigningKey.Create("cleo");
        var mesh = new MeshConfiguration
        {
            Mesh = "dev",
            Version = 1,
            Members = [.. new[] { Ada, ben, cleo }.Select(key => new Member(key.Name, key.Verifier.Text, [Role.Admin]))],
            Policy = new() { GovernedRegistration = false, CanarySessions = HasOwnGenesis ? 30 : 6, CanarySeconds = 120 },
        };
        var node = new FakeNode { Genesis = new("dev", "", mesh), Configuration = mesh };
        Router = await RouterHost.StartAsync(new ScriptedLoop(), Configure, $"--Mesh:Data={Data}", $"--Mesh:Database={Shared}",
            "--Mesh:Governance:Development=true", $"--Mesh:ApiKeysFile={Keys.FilePath}", $"--Mesh:Router:AllowedOrigins:0={AllowedOrigin}");

        void Configure(WebApplicationBuilder app) => app.Services.AddSingleton<IMeshNode>(node).AddSingleton<TimeProvider>(Date);
    }

    public string NewLink() => OwnerSecrets.Links(Data, TimeProvider.System).Add(Ada);

    /// <returns>The header of a new session.</returns>
    public string NewSession(TimeProvider? time = null) =>
        $"{OwnerSessions.Header}: {OwnerSecrets.Sessions(Data, time ?? TimeProvider.System).Add(Ada)}";

    /// <summary>Sends a request as the router's own page does.</summary>
    /// <param name="route">A method and a path.</param>
    /// <param name="headers">Each as <c>Name: value</c>.</param>
    public async Task<(int Status, JsonElement Body)> SendAsync(string route, object? body, params string[] headers)
    {
        using var request = new HttpRequestMessage(new(route.Split(' ')[0]), route.Split(' ')[1]);
        request.Content = body is null ? null : JsonContent.Create(body);
        foreach (var header in headers.Select(line => line.Split(": ")))
            request.Headers.Add(header[0], header[1]);
        if (!request.Headers.Contains("Origin"))
            request.Headers.Add("Origin", $"http://{request.Headers.Host ?? Router.Address.Authority}");
        using var response = await Router.Client.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync() is ['{', ..] json ? JsonElement.Parse(json) : default);
    }

    public async Task<int> StatusAsync(string route, object? body, params string[] headers) => (await SendAsync(route, body, headers)).Status;

    public async Task DisposeAsync() => await Router.DisposeAsync();

    public void Dispose()
    {
        Ada.Dispose();
        _data.Dispose();
    }
}
