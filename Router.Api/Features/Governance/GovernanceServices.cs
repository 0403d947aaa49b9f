using Mesh.Features;
using Mesh.Features.Apps;
using Mesh.Features.Governance;
using Mesh.Features.Governance.Checks;
using Mesh.Features.Governance.Forwarding;
using Mesh.Features.Governance.Routing;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Router.Api.Features.Governance;

/// <summary>The router as a node of the governed mesh: it runs the configuration that people decided, and says how that goes.</summary>
internal static class GovernanceServices
{
    public static void AddGovernance(this WebApplicationBuilder builder)
    {
        builder.AddMeshNode(NodeKind.Router);
        var services = builder.Services;
        services.AddSingleton<PoolGovernance>();
        services.AddSingleton<IPoolRules>(provider => provider.GetRequiredService<PoolGovernance>());
        services.AddSingleton<IRatingListener>(provider => provider.GetRequiredService<PoolGovernance>());
        services.AddSingleton<IAppliedVersion>(provider => provider.GetRequiredService<PoolGovernance>());
        services.AddSingleton<ICanaryReport, CanaryReporter>();
        services.AddSingleton<TrialLoad>().AddHostedService(provider => provider.GetRequiredService<TrialLoad>());
        services.AddSingleton<PairedQuestions>().AddHostedService<PairRunner>();
        services.AddSingleton<GateArtifacts>();
        services.AddSingleton<TrialExperts>().AddSingleton<CheckRunner>().AddSingleton<ChangeCheck>().AddSingleton<IUpdateCheck, UpdateCheck>();
        services.TryAddSingleton<ICheckSource, GovernanceChecks>();
        services.AddHostedService<ConfigurationFollower>();
        services.AddHttpForwarder();
        services.TryAddSingleton(MeshApps.At(new(builder.Configuration)));
        services.AddSingleton<NodeCertificate>().AddSingleton(provider => CertificateOrders.By(provider.GetRequiredService<MeshApps>(), provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<AppForwarder>();
        services.TryAddSingleton<ReadOnlyDomains>();
        services.AddSingleton<NodeCalls>();
        services.AddSingleton<MeshHalt>();
        services.AddHostedService<HaltRelay>();
        services.TryAddSingleton<IArtifactSource, GovernanceArtifacts>();
    }
}
