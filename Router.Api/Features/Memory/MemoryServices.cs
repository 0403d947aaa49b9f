using Mesh.Features.Memory;
using Mesh.Features.Memory.Recall;
using Mesh.Features.Memory.Search;
using Mesh.Features.Memory.Storage;
using Mesh.Store;

namespace Router.Api.Features.Memory;

internal static class MemoryServices
{
    public static void AddMemories(this IServiceCollection services)
    {
        services.AddMemorySearch();
        services.AddSingleton(new MemoryLimits()).AddSingleton<MemoryTable>().AddSingleton<MemoryStore>().AddSingleton<MemoryWriter>();
        services.AddSingleton<MemoryFollower>().AddHostedService(provider => provider.GetRequiredService<MemoryFollower>());
        services.AddSingleton<RecalledQuestions>().AddSingleton<PassagePrivacy>();
        services.AddSingleton<RecentAnswers>().AddSingleton<MemoryFinder>().AddSingleton<KeptMemories>();
        services.AddSingleton<MemoryFields>().AddSingleton<ICorrections, Corrections>().AddSingleton<IUserData, MemoryData>();
        services.AddSingleton<IAnswerData>(provider => provider.GetRequiredService<RecentAnswers>());
    }
}
