using Mesh.Accounts.Usage;
using Mesh.Accounts.Users;
using Mesh.Contracts.Requests;
using Mesh.Features.Attachments;
using Mesh.Features.Audits;
using Mesh.Features.Governance;
using Mesh.Features.Labels;
using Mesh.Features.Learning.Answers;
using Mesh.Features.Memory.Recall;
using Mesh.Features.Requests;
using Mesh.Features.Tools.Loop;
using Mesh.Pools;
using Mesh.Serving;
using Mesh.Serving.Planning;
using Mesh.Serving.Strategies;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Router.Api;

/// <summary>The way of every request for text.</summary>
internal static class PipelineServices
{
    public static void AddPipeline(this IServiceCollection services) => services.AddSingleton(CreatePlanner).AddSingleton(CreatePipeline);

    public static void AddAttachments(this IServiceCollection services) => services.AddSingleton<AttachmentStage>()
        .AddSingleton<DocumentCache>().AddSingleton<IUserData>(provider => provider.GetRequiredService<DocumentCache>());

    private static InferencePipeline CreatePipeline(IServiceProvider services) => new(
        [
            services.Make<AccessStage>(),
            services.Make<ReadAheadStage>(),
            services.Make<RequestRecorder>(),
            services.Make<AttachmentStage>(),
            // Each round of a request with tools passes the later stages again.
            services.Make<ToolStage>(),
            services.Make<AdmissionStage>(),
            services.Make<MemoryStage>(),
            services.Make<PlanningStage>(),
            // A machine's own router makes no audits.
            .. services.GetServices<BreachFiles>(),
            services.Make<ReceiptStage>(),
            services.Make<LabelStage>(),
            services.Make<ObservationStage>(),
            services.Make<LiveRequestStage>(),
        ],
        services.Make<AnswerStrategies>().WriteAsync);

    private static AnswerPlanner CreatePlanner(IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<RouterOptions>>().Value;
        return new(
            services.GetRequiredService<ModelDirectory>(), [services.Make<GovernanceFilter>(), new GateFilter(), services.Make<Advisor>()],
            options.MaxTokens, services.GetRequiredService<TimeProvider>(), services.GetRequiredService<IImageLoader>(), options.MaxImageTokens);
    }

    private static T Make<T>(this IServiceProvider services) => ActivatorUtilities.GetServiceOrCreateInstance<T>(services);
}
