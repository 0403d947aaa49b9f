using Mesh.Governance.Http.Pooling;
using Mesh.Pools;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Router.Api.Features.Learning.Answers;
using Router.Api.Features.Learning.Reports;
using Router.Api.Features.Learning.Settings;
using Router.Api.Features.Learning.Sharing;
using Router.Api.Features.Learning.Storage;
using Router.Api.Features.Learning.Teaching;
using Router.Api.State;

namespace Router.Api.Features.Learning;

/// <summary>Learning from feedback. Methods other than the regression are services of the type <see cref="Mesh.Learning.Lessons.ILearner"/> with the method as their key.</summary>
internal static class LearningServices
{
    public static void AddLearning(this IServiceCollection services)
    {
        services.AddOptions<LearningOptions>().BindConfiguration(LearningOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.TryAddKeyedSingleton<IStateStore>(IStateStore.Learning, (provider, _) =>
            DaprState.ForFeedback(provider, $"learning-{provider.GetRequiredService<IOptions<LearningOptions>>().Value.Member}."));
        services.AddSingleton<FeedbackStore>().AddSingleton<IRatingFile>(provider => provider.GetRequiredService<FeedbackStore>());
        services.TryAddSingleton<IFeedbackStore>(provider => provider.GetRequiredService<FeedbackStore>());
        services.AddSingleton<LessonBook>().AddSingleton<DecisionLog>().AddSingleton<Regressions>().AddSingleton<IRatings, RatedVotes>();
        services.AddSingleton<Learners>().AddSingleton<Guide>().AddSingleton<Teacher>().AddSingleton<LearningReports>();
        services.AddSingleton<IUserData, RatingData>().AddSingleton<IUserData, LessonData>().AddSingleton<IAnswerData, RatingData>();
        services.AddOptions<SharingOptions>().BindConfiguration(SharingOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.AddSingleton<PoolArtifacts>().AddSingleton<IContributor, Contributor>();
        services.AddHostedService(provider => provider.GetRequiredService<DecisionLog>());
        services.AddHostedService<LessonFollower>();
    }
}
