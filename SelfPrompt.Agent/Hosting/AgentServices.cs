using Mesh.Governance.Http.Hosting;
using Mesh.Workflows;
using Mesh.Workflows.Hosting;
using Microsoft.Extensions.Options;
using SelfPrompt.Agent.Api;
using SelfPrompt.Agent.Asking;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Json;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Proposing;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.Runs;
using SelfPrompt.Agent.Runs.Children;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Settings;
using ServiceDefaults;

namespace SelfPrompt.Agent.Hosting;

/// <summary>What the service is made of.</summary>
internal static class AgentServices
{
    private const int MostBodyBytes = 64 << 10;

    public static void AddSelfPrompt(this WebApplicationBuilder builder)
    {
        var services = builder.Services;
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Limits.MaxRequestBodySize = MostBodyBytes;
        });
        services.AddOptions<SelfPromptOptions>().BindConfiguration(SelfPromptOptions.Section).ValidateDataAnnotations()
            .Validate(o => o.Endpoint.Length == 0 || Uri.TryCreate(o.Endpoint, UriKind.Absolute, out _),
                $"{SelfPromptOptions.Section}:Endpoint must be a URL such as https://host/v1.")
            .Validate(o => o.Interval == TimeSpan.Zero || o.Interval >= TimeSpan.FromMinutes(1),
                $"{SelfPromptOptions.Section}:Interval must be zero (manual runs only) or at least one minute.")
            .ValidateOnStart();
        services.AddOptions<GovernanceOptions>().BindConfiguration(GovernanceOptions.Section);
        services.AddSingleton(TimeProvider.System);
        // A call has its own deadline, and is repeated by the step that made it.
#pragma warning disable EXTEXP0001
        services.AddHttpClient(MeshClient.Client).ConfigureHttpClient(Reach).RemoveAllResilienceHandlers();
        services.AddTransient<BackgroundHandler>();
        services.AddHttpClient(ModelKernels.Own).AddHttpMessageHandler<BackgroundHandler>().RemoveAllResilienceHandlers();
        services.AddHttpClient(ModelKernels.Other).RemoveAllResilienceHandlers();
#pragma warning restore EXTEXP0001
        services.AddQuestions();
        services.AddProblemDetails(BadRequests.NameBodyLimit).AddExceptionHandler<AgentRefusals>();
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);   // else the answer does not say why
        services.ConfigureHttpJsonOptions(json => AgentJson.Shape(json.SerializerOptions));
        services.AddSingleton<AgentKeys>().AddSingleton<MeshClient>().AddSingleton<MeshStanding>().AddSingleton<IMeshStanding>(provider => provider.GetRequiredService<MeshStanding>());
        services.AddSingleton<Observer>().AddSingleton<IModelKernels, ModelKernels>().AddSingleton<Chooser>().AddSingleton<Submitting>();
        services.AddSelfTasks();
        services.AddSingleton<RunProgress>().AddSingleton<RunMeter>().AddSingleton<RunLog>().AddSingleton<StepServices>().AddSingleton<Runs.Runs>().AddSingleton<RunViews>();
        services.AddSingleton<MeshWatch>().AddSingleton<RequestRecords>().AddSingleton<ChildLog>().AddSingleton<Assignments>().AddSingleton<News>();
        services.AddSingleton<StoppedTrials>().AddHostedService(provider => provider.GetRequiredService<StoppedTrials>());
        services.AddHostedService<RunScheduler>().AddSingleton<IRequiredWorkflows, OpenRuns>();
        // The package's generator registers the rest by the names of their classes.
        services.AddMeshWorkflows(StoredActivityNames.Register, workflows => workflows.RestartPeriod = TimeSpan.FromSeconds(5));
    }

    public static void MapSelfPrompt(this WebApplication app)
    {
        app.UseExceptionHandler();
        app.UseStatusCodePages();
        app.UseCallerCheck();
        app.MapRuns();
        app.MapQuestions();
    }

    private static void Reach(IServiceProvider provider, HttpClient client)
    {
        client.BaseAddress = new Uri(provider.GetRequiredService<IOptions<SelfPromptOptions>>().Value.Router.TrimEnd('/') + "/");
        client.Timeout = Timeout.InfiniteTimeSpan;
        client.MaxResponseContentBufferSize = MeshClient.MostBytes;
    }
}
