using Mesh.Contracts.Settings;
using Mesh.Governance.Http.Chorus;
using Mesh.Governance.Http.Fleets;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Halts;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Http.Topics;
using Mesh.Governance.Members;
using Mesh.Ledger.Clocks;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Mesh.Governance.Http.Hosting;

/// <summary>Makes a process a node of the governed mesh.</summary>
public static class MeshNodeHosting
{
    /// <summary>Adds <see cref="IMeshNode"/>, and where <c>Mesh:Governance:Enabled</c> is set the node's <see cref="LamportClock"/>; where it is not, everything is permitted.</summary>
    public static void AddMeshNode(this IHostApplicationBuilder builder, NodeKind kind)
    {
        var (services, configuration) = (builder.Services, builder.Configuration);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<NodeSleep>();
        services.AddOptions<GovernanceOptions>().BindConfiguration(GovernanceOptions.Section).ValidateOnStart();
        services.AddSingleton<IValidateOptions<GovernanceOptions>, ValidateGovernanceOptions>();
        var isReplica = kind != NodeKind.Governance && FleetOptions.IsReplica(configuration);
        var name = configuration["Mesh:Instance"] is { Length: > 0 } instance ? instance
            : isReplica ? configuration["Mesh:Instance"] = Environment.MachineName : kind.ToString().ToLowerInvariant();
        if (!configuration.GetValue<bool>($"{GovernanceOptions.Section}:{nameof(GovernanceOptions.Enabled)}"))
        {
            if (isReplica)
                throw new SettingException("Mesh__Fleet__KeyFile needs Mesh__Governance__Enabled=true: only a governed mesh has fleets.");
            services.AddSingleton<IMeshNode>(new UngovernedNode(name));
            return;
        }
        if (isReplica)
            AddReplica(services, name);
        else
            AddWitness(services, configuration, name);
        services.AddSingleton(provider => new GovernedNode(kind, provider.GetService<NodeFiles>(), provider.GetRequiredService<NodeSleep>(),
            provider.GetRequiredService<IOptions<GovernanceOptions>>(), provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger<GovernedNode>>(),
            provider.GetService<ReplicaSetup>()));
        services.AddSingleton<IMeshNode>(provider => provider.GetRequiredService<GovernedNode>());
        services.AddSingleton(provider => provider.GetRequiredService<GovernedNode>().Lamport);
        services.AddSingleton<NodeMeter>();
        // A router must know the votes on its models before it gives its first order. A replica with a key and no genesis logs an error.
        services.Insert(kind == NodeKind.Router || isReplica ? 0 : services.Count, ServiceDescriptor.Singleton<IHostedService, GenesisWatch>());
    }

    /// <summary>Whether a node of this data folder has stored a halt that is in force. A file that cannot be read counts as one.</summary>
    public static bool HasStoredHalt(string data, string node)
    {
        try
        {
            return Path.Combine(data, "nodes", node, NodeFiles.HaltFile) is var path && Path.Exists(path) && new HaltRegister(path, _ => { }).Ids.Count > 0;
        }
        catch (Exception fault) when (fault is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    /// <summary>Maps <c>/chorus/...</c>, which authenticates itself and needs no API key, and the topic of halts. Call it after the service's own endpoints or before, as you like.</summary>
    public static void MapMeshNode(this IEndpointRouteBuilder app)
    {
        if (app.ServiceProvider.GetService<GovernedNode>() is not { } node)
            return;
        _ = app.ServiceProvider.GetRequiredService<NodeMeter>();   // it counts from now on
        app.MapChorus(node.IsReplica);
        // A replica hears of halts from the witnesses. Each subscription would stay in the broker after it has gone.
        if (!node.IsReplica)
            app.MapHaltTopic();
    }

    private static void AddWitness(IServiceCollection services, IConfiguration configuration, string name)
    {
        var givenKey = configuration[$"{GovernanceOptions.Section}:{nameof(GovernanceOptions.NodeKeyFile)}"] ?? "";
        services.AddSingleton<FollowEndpoint>()
            .AddSingleton(_ => new NodeFiles(Path.Combine(GovernanceOptions.DataFolder(configuration), "nodes", name), name, givenKey));
        if (givenKey.Length > 0)
            services.AddSingleton<WitnessCalls>().AddHostedService<WitnessRecovery>();
    }

    private static void AddReplica(IServiceCollection services, string name)
    {
        if (name.Length > ReplicaReport.MaxNameLength)
            throw new SettingException($"Mesh__Instance must have at most {ReplicaReport.MaxNameLength} characters.");
        services.AddOptions<FleetOptions>().BindConfiguration(FleetOptions.Section);
        services.AddSingleton<WitnessCalls>().AddSingleton(provider => new ReplicaSetup(name, provider.GetRequiredService<WitnessCalls>().StoreAsync));
        services.AddSingleton<ReplicaReadiness>().AddHostedService(provider => provider.GetRequiredService<ReplicaReadiness>());
        services.AddHealthChecks().AddCheck<ReplicaReadiness>("fleet");
        // These stop last, so that a halt still ends the answers of a replica that drains.
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, WitnessFollower>());
        services.Insert(0, ServiceDescriptor.Singleton<IHostedService, KeyFileWatch>());
    }
}
