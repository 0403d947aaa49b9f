using Mesh.Accounts.Keys;
using Mesh.Accounts.Limits;
using Mesh.Features;
using Mesh.Features.Labels;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Memory.Recall;
using Mesh.Features.Requests.Observing;
using Mesh.Features.Requests.Running;
using Mesh.Features.Requests.Storage;
using Mesh.Features.Tools;
using Mesh.Governance.Http.Hosting;
using Mesh.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Router.Api;

/// <summary>What routers share once they have <c>Mesh__Database</c>. Without it, none of these services exists.</summary>
internal static class SharedState
{
    /// <summary>Call it before the features add their own stores.</summary>
    public static void AddSharedState(this WebApplicationBuilder builder)
    {
        if (!SharedDatabase.IsSet(builder.Configuration))
            return;
        SharedDatabase.AddTo(builder);
        var services = builder.Services;
        services.TryAddKeyedSingleton<IStateStore>(IStateStore.Access, (provider, _) => DaprState.ForFeedback(provider, isPrivate: true));
        services.AddLoop<SharedKeys>();
        services.AddLoop<SharedCounts>().AddLoop<SharedFirstKeys>().AddLoop<SharedAccess>().AddLoop<SharedRatings>().AddLoop<JournalWriter>();
        services.AddLoop<SharedRunning>();
        services.AddSingleton<IFeedbackStore>(provider => provider.GetRequiredService<SharedRatings>());
        services.AddSingleton<ISharedRatings>(provider => provider.GetRequiredService<SharedRatings>());
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<SharedRequests>(
            provider, Path.Combine(GovernanceOptions.DataFolder(builder.Configuration), "requests")));
        services.AddLoop<SharedRequests>().AddSingleton<IRequestStore>(provider => provider.GetRequiredService<SharedRequests>());
        services.AddSingleton<SharedJournal>().AddHostedService(provider =>
        {
            // They follow it from its first entry.
            foreach (var follower in new[] { typeof(AnswerLabels), typeof(HomeAnswers), typeof(RecentAnswers), typeof(KeptMemories), typeof(ToolData) })
                provider.GetRequiredService(follower);
            return provider.GetRequiredService<SharedJournal>();
        });
    }

    private static IServiceCollection AddLoop<T>(this IServiceCollection services) where T : SharedLoop
    {
        services.TryAddSingleton<T>();
        return services.AddHostedService(provider => provider.GetRequiredService<T>());
    }
}
