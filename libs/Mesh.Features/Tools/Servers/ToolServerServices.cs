using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Mcp;
using Mesh.Mcp.Setup;
using Mesh.Platform.Catalog;
using Mesh.Store;

namespace Mesh.Features.Tools.Servers;

/// <summary>Gives the router the MCP servers of its settings and its data folder.</summary>
public static partial class ToolServerServices
{
    private const string Section = "Mesh:Tools";

    public static void AddToolServers(this WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton(SetupOf).AddSingleton<IToolServers>(Create);
        if (builder.Configuration.GetSection(Section).Exists())
            Read(builder.Configuration);
    }

    private static LiveSetup SetupOf(IServiceProvider provider)
    {
        var (settings, log) = (provider.GetRequiredService<IConfiguration>(), provider.GetRequiredService<ILogger<ToolServers>>());
        return provider.GetService<IOwnMachine>() is null
            ? new LiveSetup(Read(settings), new(GovernanceOptions.DataFolder(settings)), fault => LogUnusable(log, fault))
            : new LiveSetup(new(), null, _ => { });
    }

    private static ToolServers Create(IServiceProvider provider)
    {
        var settings = provider.GetRequiredService<IConfiguration>();
        // Only a router in a container of its own gets its models from the workers.
        var isCluster = SharedDatabase.IsSet(settings) || settings["Mesh:Fleet:KeyFile"] is { Length: > 0 } || ModelName.IsOfWorkers(settings["Mesh:Models"]);
        return new(provider.GetRequiredService<LiveSetup>(), isCluster, provider.GetRequiredService<TimeProvider>());
    }

    /// <exception cref="SettingException">One is wrong.</exception>
    private static ToolSetup Read(IConfiguration settings)
    {
        var section = settings.GetSection(Section);
        var setup = new ToolSetup { Search = section["Search"] is { Length: > 0 } search ? search : null };
        foreach (var server in section.GetSection("Servers").GetChildren().Where(server => Given(server).Any()))
            setup.Servers[server.Key] = new()
            {
                Url = server["Url"] ?? "",
                Headers = server.GetSection("Headers").GetChildren().ToDictionary(header => header.Key, header => header.Value?.Trim() ?? ""),
                Allow = [.. Given(server.GetSection("Allow")).Select(tool => tool.Value!)],
            };
        var unknown = Given(section).Select(setting => setting.Key).Where(key => key.ToUpperInvariant().Split(':')[2..]
            is not (["SEARCH"] or ["SERVERS", _, "URL" or "ALLOW"] or ["SERVERS", _, "HEADERS" or "ALLOW", _]));
        string[] faults =
        [
            .. unknown.Select(key => $"{key.Replace(":", "__")} is no setting. A server takes Url, Headers__NAME and Allow__0. Only `mesh mcp add` adds a command."),
            .. setup.Faults().Select(fault => $"Mesh__Tools: {fault}"),
        ];
        return faults.Length == 0 ? setup : throw new SettingException(string.Join('\n', faults));
    }

    private static IEnumerable<KeyValuePair<string, string?>> Given(IConfigurationSection section) =>
        section.AsEnumerable().Where(setting => !string.IsNullOrEmpty(setting.Value));

    [LoggerMessage(LogLevel.Error, "The MCP servers of the data folder are left out: {Fault}")]
    private static partial void LogUnusable(ILogger log, string fault);
}
