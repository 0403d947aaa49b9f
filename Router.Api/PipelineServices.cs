using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving;
using Mesh.Serving.Planning;
using Mesh.Serving.Strategies;
using Microsoft.Extensions.Options;
using Router.Api.Features.Audits;
using Router.Api.Features.Governance;
using Router.Api.Features.Labels;
using Router.Api.Features.Learning.Answers;
using Router.Api.Features.Memory.Recall;
using Router.Api.Features.Requests;
using Router.Api.Features.Tools.Loop;
using Router.Api.Features.Usage;
using Router.Api.Features.Users;
using Router.Api.Settings;

namespace Router.Api;

/// <summary>The way of every request for text.</summary>
internal static class PipelineServices
{
    public static void AddPipeline(this IServiceCollection services) => services.AddSingleton(CreatePlanner).AddSingleton(CreatePipeline);

    private static InferencePipeline CreatePipeline(IServiceProvider services) => new(
        [
            services.Get<AccessStage>(),
            services.Get<RequestRecorder>(),
            // Each round of a request with tools passes the later stages again.
            services.Get<ToolStage>(),
            services.Get<AdmissionStage>(),
            services.Get<MemoryStage>(),
            services.Get<PlanningStage>(),
            // A machine's own router makes no audits.
            .. services.GetServices<BreachFiles>(),
            services.Get<ReceiptStage>(),
            services.Get<LabelStage>(),
            services.Get<ObservationStage>(),
            services.Get<LiveRequestStage>(),
        ],
        services.Get<AnswerStrategies>().WriteAsync);

    private static AnswerPlanner CreatePlanner(IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<RouterOptions>>().Value;
        return new(
            services.GetRequiredService<ModelDirectory>(), [services.Get<GovernanceFilter>(), new GateFilter(), services.Get<Guide>()],
            options.MaxTokens, services.GetRequiredService<TimeProvider>(), services.GetRequiredService<IImageLoader>(), options.MaxImageTokens);
    }

    private static T Get<T>(this IServiceProvider services) => ActivatorUtilities.GetServiceOrCreateInstance<T>(services);
}
