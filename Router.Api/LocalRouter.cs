using System.Net;
using Mesh.Accounts.SignIn;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Paths;
using Mesh.Pools.Experts;
using Mesh.Workers;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Router.Api.Features.Requests;
using Router.Api.Local;
using ServiceDefaults;

namespace Router.Api;

/// <inheritdoc cref="ILocalRouter"/>
public sealed class LocalRouter : ILocalRouter
{
    private readonly ExpertDirectory _experts;
    private readonly IServer _server;

    private LocalRouter(IServiceProvider services) =>
        (_experts, _server) = (services.GetRequiredService<ExpertDirectory>(), services.GetRequiredService<IServer>());

    public Uri Address => new(_server.Features.Get<IServerAddressesFeature>()!.Addresses.First());

    /// <inheritdoc cref="RunLocalRouter"/>
    public static async Task<string> RunAsync(
        IOwnMachine machine, string[] settings, Action<WebApplicationBuilder> addDoor, Action<ILocalRouter> onStarted, CancellationToken stop)
    {
        var service = new Service(builder =>
        {
            builder.AddExperts();
            builder.AddRouterApi();
            builder.Services.AddMachine(machine);
            builder.Services.AddAloneRecords();
            builder.Services.AddSingleton<ILocalRouter>(services => new LocalRouter(services));
            builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
            addDoor(builder);
        }, app =>
        {
            app.MapRouterApi();
            app.Lifetime.ApplicationStarted.Register(() => onStarted(app.Services.GetRequiredService<ILocalRouter>()));
        });
        var given = new ConfigurationBuilder().AddEnvironmentVariables().AddCommandLine(settings).Build();
        var fault = "";
        var output = new ServiceOutput((line, isError) =>
        {
            fault = isError ? line.Replace(SettingException.LinePrefix, "") : fault;
            if (bool.TryParse(given["Mesh:Verbose"], out var isVerbose) && isVerbose)
                System.Console.WriteLine(line);
        });
        var running = Task.Run(() => service.RunAsync(new Embedding(SettingsOf(machine, given), output, IsMain: false), stop));
        await Task.WhenAny(running);
        return running.Exception?.GetBaseException().Message ?? fault;
    }

    public IReadOnlyList<ExpertId> Find(string? model)
    {
        var named = _experts.Named(model ?? ModelLookup.Mixture) is not { } target ? []
            : target.Expert is { } expert ? [expert.Id]
            : target.Ensemble?.Consensus is { } consensus ? consensus.Members.Select(member => _experts.Named(member.Model)?.Expert?.Id).OfType<ExpertId>()
            : target.Ensemble?.Experts ?? _experts.Experts;
        return [.. named.Where(id => !_experts.IsOffline(id))];
    }

    public string NameOf(ExpertId expert) => _experts.NameOf(expert);

    /// <summary>The computer may have settings for a mesh of its own. None of them may open a port here.</summary>
    private static Dictionary<string, string?> SettingsOf(IOwnMachine machine, IConfiguration given) =>
        new(given.GetSection("Mesh").AsEnumerable().Where(setting => setting.Value is not null).Select(WithoutSignIn), StringComparer.OrdinalIgnoreCase)
        {
            [WebHostDefaults.ServerUrlsKey] = "",
            ["AllowedHosts"] = "*",
            [PathSettings.Data] = machine.Folder,
            ["Mesh:Instance"] = machine.Node.Name,
            ["Mesh:Models"] = "",
            ["Mesh:GrpcPort"] = null,
            ["Mesh:ApiKeysFile"] = "",
            ["Mesh:Database"] = "",
            ["Mesh:OwnWorkers"] = "true",
            ["Mesh:Governance:Enabled"] = "false",
        };

    private static KeyValuePair<string, string?> WithoutSignIn(KeyValuePair<string, string?> setting) =>
        setting.Key.StartsWith(OidcOptions.Section, StringComparison.OrdinalIgnoreCase) ? new(setting.Key, "") : setting;
}
