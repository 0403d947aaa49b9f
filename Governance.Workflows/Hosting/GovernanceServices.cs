using System.Text.Json;
using Dapr.Workflow;
using Governance.Workflows.Approval;
using Governance.Workflows.Artifacts;
using Governance.Workflows.Audits;
using Governance.Workflows.Checks;
using Governance.Workflows.Deployment;
using Governance.Workflows.DryRuns;
using Governance.Workflows.Errors;
using Governance.Workflows.Evaluation;
using Governance.Workflows.Genesis;
using Governance.Workflows.Halting;
using Governance.Workflows.Labels;
using Governance.Workflows.Ledger;
using Governance.Workflows.Machines;
using Governance.Workflows.Nodes;
using Governance.Workflows.Notifications;
using Governance.Workflows.Notifications.Receivers;
using Governance.Workflows.Orchestration;
using Governance.Workflows.Overseeing;
using Governance.Workflows.Pairing;
using Governance.Workflows.Pooling;
using Governance.Workflows.Proposals;
using Governance.Workflows.SelfImprovement;
using Governance.Workflows.Settings;
using Governance.Workflows.Status;
using Governance.Workflows.Telemetry;
using Governance.Workflows.Witnessing;
using Mesh.Contracts.Labels;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Canaries;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Artifacts;
using Mesh.Ledger.Leases;
using Mesh.Ledger.Log;
using Mesh.Workflows;
using Mesh.Workflows.Hosting;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;
using ServiceDefaults;

namespace Governance.Workflows.Hosting;

/// <summary>What the service is made of.</summary>
internal static class GovernanceServices
{
    private const int MostBodyBytes = (1 << 20) + 1;   // an artifact

    public static void AddGovernance(this WebApplicationBuilder builder)
    {
        var services = builder.Services;
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = MostBodyBytes;
        });
        services.AddOptions<ServiceOptions>().BindConfiguration(ServiceOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        builder.AddMeshNode(NodeKind.Governance);
        services.AddSingleton(TimeProvider.System);
        services.AddDaprClient();
        // A call of a node has its own deadline and is repeated by what asked for it.
#pragma warning disable EXTEXP0001
        services.AddHttpClient(MeshNodes.Client).RemoveAllResilienceHandlers();
        services.AddHttpClient(MeshNodes.Routers).ConfigureHttpClient((provider, client) => client.DefaultRequestHeaders.Authorization = provider.GetRequiredService<RouterKey>().Header)
            .RemoveAllResilienceHandlers();
#pragma warning restore EXTEXP0001
        services.AddProblemDetails(BadRequests.NameBodyLimit).AddExceptionHandler<Refusals>();
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);   // else the answer does not say why
        services.Configure<OpenApiOptions>("v1", options => options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1);   // as the router's
        services.AddOpenApi("v1", options => options.AddDocumentTransformer((document, _, _) =>
        {
            document.Servers = [new() { Url = "../.." }];   // people reach it through the router, perhaps under a proxy's sub-path
            return Task.CompletedTask;
        }));
        services.ConfigureHttpJsonOptions(json => Shape(json.SerializerOptions));
        services.AddSingleton<ILedgerStore, DaprLedgerStore>().AddSingleton<StoreCheck>().AddSingleton<ArtifactStore>().AddSingleton<GovernanceLedger>().AddSingleton<ConfigurationWriter>();
        services.AddSingleton<RouterKey>().AddSingleton<MeshNodes>().AddSingleton<DevelopmentGenesis>().AddSingleton<GovernanceMeter>().AddSingleton<Announcements>().AddSingleton<WorkflowStarter>();
        services.AddSingleton<Trials>().AddSingleton<Probing>().AddSingleton<RoutingEvaluation>().AddSingleton<Revisions>().AddSingleton<ProposalViews>().AddSingleton<Decider>().AddSingleton<ProposalOffice>().AddSingleton<HaltOffice>().AddSingleton<SelfRecorder>().AddSingleton<OverrideOffice>();
        services.AddSingleton<AuditRecorder>().AddSingleton<RulingRecorder>().AddSingleton<Gateways>().AddSingleton<MachineOffice>().AddSingleton<ProposalWorkflows>();
        services.AddSingleton<CheckRuns>().AddSingleton<CheckClient>().AddSingleton<ProposalScreening>();
        services.AddSingleton<FleetSeeds>().AddSingleton<FleetAudits>();
        services.AddSingleton(new LanSwitch(builder.Configuration)).AddSingleton<Knocks>().AddSingleton<PairingOffice>();
        services.AddSingleton<Resignations>().AddHostedService<LanRecorder>();
        services.AddSingleton<FleetReplicas>().AddSingleton<IReplicaOffice, ReplicaOffice>();
        // It starts before the ledger opens.
        services.AddSingleton(new ReceiverSettings(builder.Configuration)).AddSingleton<Notifier>().AddHostedService(provider => provider.GetRequiredService<Notifier>());
        services.AddHostedService<Beginning>();
        services.AddSingleton<NewsDelivery>().AddSingleton<MeshSleep>().AddSingleton<Cosigning>().AddHostedService(provider => provider.GetRequiredService<Cosigning>());
        services.AddHostedService<HaltCatchUp>().AddSingleton<IRequiredWorkflows, DueWorkflows>();
        services.AddSingleton<Collector>().AddHostedService<RoundSchedule>();
        services.AddHealthChecks().AddCheck<LedgerHealth>("ledger");
        var store = builder.Configuration[$"{ServiceOptions.Section}:StateStore"] ?? new ServiceOptions().StateStore;
        // The package's generator registers the rest by the names of their classes.
        services.AddMeshWorkflows(RegisterStoredNames, workflows => workflows.StateStore = store);
    }

    public static void MapGovernance(this WebApplication app)
    {
        app.UseExceptionHandler();
        app.UseStatusCodePages();
        app.UseProtocolCheck();
        app.UseCallerCheck();
        app.MapMeshNode();
        app.MapGovernanceStatus();
        app.MapProposals();
        app.MapDryRun();
        app.MapChecks();
        app.MapHalts();
        app.MapNotifications();
        app.MapBatchEnds();
        app.MapSelf();
        app.MapLabels();
        app.MapAudits();
        app.MapMachines();
        app.MapPairing();
        app.MapArtifacts();
        app.MapLedger();
        app.MapOpenApi("/governance/openapi/{documentName}.json");
    }

    private static void RegisterStoredNames(WorkflowRuntimeOptions options)
    {
        options.RegisterActivity<EndDeploymentActivity>(StoredActivityNames.EndDeployment);
        options.RegisterActivity<UndoChangesActivity>(StoredActivityNames.UndoChanges);
    }

    /// <summary>As <see cref="GovernanceJson"/> writes: what people sign and what they see have the same names.</summary>
    private static void Shape(JsonSerializerOptions json)
    {
        json.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
        json.DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull;
        json.AllowOutOfOrderMetadataProperties = true;
        json.Converters.Add(new SnakeCaseEnum<LeaseState>());
        json.Converters.Add(new SnakeCaseEnum<Role>());
        json.Converters.Add(new SnakeCaseEnum<NodeKind>());
        json.Converters.Add(new SnakeCaseEnum<Tier>());
        json.Converters.Add(new SnakeCaseEnum<Domain>());
        json.Converters.Add(new SnakeCaseEnum<VoteChoice>());
        json.Converters.Add(new SnakeCaseEnum<ProposalStatus>());
        json.Converters.Add(new SnakeCaseEnum<Stage>());
        json.Converters.Add(new SnakeCaseEnum<Verdict>());
        json.Converters.Add(new SnakeCaseEnum<Label>());
        json.Converters.Add(new SnakeCaseEnum<RulingVerdict>());
    }
}
