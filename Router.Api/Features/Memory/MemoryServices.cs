using Microsoft.Extensions.DependencyInjection.Extensions;
using Router.Api.Features.Memory.Recall;
using Router.Api.Features.Memory.Routes;
using Router.Api.Features.Memory.Search;
using Router.Api.Features.Memory.Storage;
using Router.Api.State;

namespace Router.Api.Features.Memory;

internal static class MemoryServices
{
    public static void AddMemories(this IServiceCollection services)
    {
        services.AddMemorySearch()
            .TryAddKeyedSingleton<IStateStore>(IStateStore.Memories, (provider, _) => DaprState.ForFeedback(provider, isPrivate: true));
        services.AddSingleton(new MemoryLimits()).AddSingleton<MemoryTable>().AddSingleton<MemoryPages>().AddSingleton<MemoryWriter>();
        services.AddSingleton<MemoryFollower>().AddHostedService(provider => provider.GetRequiredService<MemoryFollower>());
        services.AddSingleton<RecalledQuestions>();
        services.AddSingleton<RecentAnswers>().AddSingleton<MemoryFinder>().AddSingleton<KeptMemories>();
        services.AddSingleton<MemoryFields>().AddSingleton<ICorrections, Corrections>().AddSingleton<IUserData, MemoryData>();
        services.AddSingleton<IAnswerData>(provider => provider.GetRequiredService<RecentAnswers>());
    }
}
