using Mesh.Features.Learning.Answers;
using Mesh.Features.Learning.Reports;
using Mesh.Features.Learning.Settings;
using Mesh.Features.Learning.Sharing;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Governance.Http.Pooling;
using Mesh.Pools;
using Mesh.Store;

namespace Mesh.Features.Learning;

/// <summary>Learning from feedback. Methods other than the regression are services of the type <see cref="Mesh.Learning.Lessons.ILearner"/> with the method as their key.</summary>
public static class LearningServices
{
    public static void AddLearning(this IServiceCollection services)
    {
        services.AddOptions<LearningOptions>().BindConfiguration(LearningOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.AddSingleton<RatingStore>().AddSingleton<IRatingLines>(provider => provider.GetRequiredService<RatingStore>());
        services.AddSingleton<TrainingSet>().AddSingleton<DecisionLog>().AddSingleton<Regressions>().AddSingleton<IRatings, RatedVotes>();
        services.AddSingleton<Learners>().AddSingleton<Advisor>().AddSingleton<Trainer>().AddSingleton<LearningReports>();
        services.AddSingleton<IUserData, TrainingData>().AddSingleton<IAnswerData, RatingData>();
        services.AddOptions<SharingOptions>().BindConfiguration(SharingOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.AddSingleton<PoolArtifacts>().AddSingleton<IContributor, Contributor>();
        services.AddHostedService(provider => provider.GetRequiredService<DecisionLog>());
        services.AddHostedService<TrainingFollower>();
    }
}
