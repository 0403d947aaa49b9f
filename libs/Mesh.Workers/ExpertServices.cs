using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Pools.Table;
using Mesh.Store;
using Mesh.Store.Settings;
using Mesh.Workers.Actors;
using Mesh.Workers.Gateways;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Mesh.Workers;

/// <summary>The experts, as one line of <c>Program.cs</c>: the directory, the table of replicas, and its hosts.</summary>
public static class ExpertServices
{
    public static void AddExperts(this IHostApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddOptions<RegistryOptions>().BindConfiguration(RegistryOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton(Random.Shared);
        services.TryAddSingleton<NodeSleep>();
        services.AddDaprClient();
        services.TryAddSingleton<ISpecStore, DaprSpecStore>();
        services.TryAddSingleton<IEmbedder, RunnerEmbedder>();
        services.TryAddSingleton<ITokenizerFiles, TokenizerFiles>();
        services.AddSingleton(provider => OptionsOf(
            provider.GetRequiredService<IOptions<RegistryOptions>>().Value, provider.GetRequiredService<NodeSleep>(), provider.GetRequiredService<Random>(),
            preloads: provider.GetService<IOwnMachine>() is null));
        services.AddSingleton<ReplicaTable>().AddSingleton<ExpertDirectory>().AddHostedService<DirectoryService>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<StatusPoll>(
            provider, () => provider.GetRequiredService<ReplicaTable>().Now.Wanted.Specs.Count));
        if (services.All(service => service.ServiceType != typeof(IReplicaHost)))
            AddRunnerHosts(services, builder.Configuration);
        AddServers(services);
        services.AddSingleton<CatalogueRules>();
        if (ModelName.IsOfWorkers(builder.Configuration["Mesh:Models"]))
            services.AddHostedService(provider => ActivatorUtilities.CreateInstance<WorkerCatalogue>(
                provider, new Func<Catalogue, bool, CancellationToken, Task>(provider.GetRequiredService<CatalogueRules>().ApplyAsync)));
        else
            services.AddHostedService<FolderCatalogue>();
    }

    /// <summary>For <c>mesh serve</c>, before <see cref="AddExperts"/>.</summary>
    public static void AddChildren(this IHostApplicationBuilder builder, IReadOnlyList<int> ports)
    {
        builder.Services.AddSingleton<DaprSpecStore>().AddSingleton<ISpecStore, OwnModelsNote>().AddHostedService<LeaderNote>();
        foreach (var port in ports)
            builder.Services.AddSingleton<ILocalRunner>(provider => ActivatorUtilities.CreateInstance<LinkRunner>(
                provider, port, builder.Configuration["APP_API_TOKEN"]!, provider.GetRequiredService<ReplicaOptions>().CallTimeout));
    }

    /// <summary>The hosts read the table, which is made of them, so they get it only when they first need it.</summary>
    private static void AddRunnerHosts(IServiceCollection services, IConfiguration configuration)
    {
        services.TryAddSingleton<IActorCalls, DaprActorCalls>();
        services.AddSingleton<ExpertMetrics>().AddSingleton<LiveWorkers>().AddSingleton<WorkerFeeds>()
            .AddSingleton<LiveGateways>().AddSingleton<MachineRoutes>().AddSingleton<MachineServers>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<ActorWorkers>(
            provider, (ReplicaId id) => Now(provider).Find(id), configuration["Mesh:Instance"] ?? configuration["OTEL_SERVICE_NAME"] ?? $"router on {Environment.MachineName}"));
        services.AddSingleton<IWorkers>(provider => provider.GetServices<ILocalRunner>().ToList() is { Count: > 0 } local
            ? new LocalWorkers(local, provider.GetRequiredService<ActorWorkers>(), id => Now(provider).Find(id))
            : provider.GetRequiredService<ActorWorkers>());
        services.AddSingleton<IRunners>(provider => provider.GetRequiredService<IWorkers>());
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<ExpertTransport>(provider, () => Now(provider).Wanted.Specs.Count));
        services.AddSingleton<IReplicaHost, WorkerReplicaHost>().AddSingleton<IReplicaHost, MachineReplicaHost>().AddHostedService<FleetFollower>();
        services.AddHostedService<KnownModelsNote>();
        services.AddSingleton<SavedPromptData>().AddSingleton<IUserData>(provider => provider.GetRequiredService<SavedPromptData>())
            .AddHostedService(provider => provider.GetRequiredService<SavedPromptData>());

        static ReplicaSnapshot Now(IServiceProvider provider) => provider.GetRequiredService<ReplicaTable>().Now;
    }

    private static void AddServers(IServiceCollection services)
    {
        services.TryAddSingleton<MeshVia>();
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<ServerLinks>(
            provider, () => provider.GetRequiredService<ExpertDirectory>(),
            (ExpertId server, string machine) => provider.GetRequiredService<MachineServers>().Open(server, machine)));
        services.AddHostedService(provider => provider.GetRequiredService<ServerLinks>()).AddSingleton<IReplicaHost, ServerReplicaHost>();
    }

    private static ReplicaOptions OptionsOf(RegistryOptions options, NodeSleep sleep, Random random, bool preloads) =>
        new(options.WatchInterval, options.CallTimeout, options.MaxRetryDelay, options.MoveGrace, options.TokenizerGrace)
        {
            OwnWorkers = options.OwnWorkers,
            UntrustedReplicas = options.UntrustedReplicas,
            Awake = () => sleep.Awake,
            Random = random,
            Preloads = preloads,
        };
}
