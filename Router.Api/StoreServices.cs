using Dapr.Client;
using Mesh.Accounts.Keys;
using Mesh.Accounts.Limits;
using Mesh.Features;
using Mesh.Features.Imports;
using Mesh.Features.Labels;
using Mesh.Features.Learning.Settings;
using Mesh.Features.Memory.Recall;
using Mesh.Features.Requests.Observing;
using Mesh.Features.Requests.Running;
using Mesh.Features.Tools;
using Mesh.Governance.Http.Hosting;
using Mesh.Store;
using Mesh.Store.Settings;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Router.Api;

/// <summary>The router's database, and what routers exchange once they have <c>Mesh__Database</c>.</summary>
internal static class StoreServices
{
    /// <summary>Call it before the features, so that their services start later and stop earlier.</summary>
    public static void AddStore(this WebApplicationBuilder builder)
    {
        var (services, isShared) = (builder.Services, SharedDatabase.IsSet(builder.Configuration));
        services.AddSingleton<IDatabaseImport>(provider => ActivatorUtilities.CreateInstance<FolderImport>(provider, DataOf(provider), isShared));
        services.TryAddSingleton<Database>(provider => isShared ? provider.GetRequiredService<SharedDatabase>()
            : ActivatorUtilities.CreateInstance<SqliteDatabase>(provider, Path.Combine(DataOf(provider), SqliteDatabase.FileName)));
        services.AddLoop<Housekeeping>().AddHealthChecks().AddCheck<Housekeeping>("database");
        services.TryAddSingleton<IFormerStore>(provider => new DaprState(
            provider.GetRequiredService<DaprClient>(), provider.GetRequiredService<IOptions<RegistryOptions>>().Value.StateStore,
            TimeSpan.FromSeconds(15), provider.GetRequiredService<TimeProvider>(), isPrivate: true));
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<FormerState>(provider,
            provider.GetRequiredService<IOptions<LearningOptions>>().Value.Member,
            provider.GetRequiredService<IOptions<RouterOptions>>().Value.ResponseTtl));
        services.AddSingleton<SqlState>().AddSingleton<IStateStore>(provider => provider.GetRequiredService<SqlState>());
        services.AddLoop<FormerState>().AddLoop<JournalWriter>();
        services.AddSingleton<SharedJournal>().AddHostedService(provider =>
        {
            // They follow it from its first entry.
            foreach (var follower in new[] { typeof(AnswerLabels), typeof(HomeAnswers), typeof(RecentAnswers), typeof(KeptMemories), typeof(ToolData) })
                provider.GetRequiredService(follower);
            return provider.GetRequiredService<SharedJournal>();
        });
        if (!isShared)
            return;
        services.AddSingleton(provider => ActivatorUtilities.CreateInstance<SharedDatabase>(provider, builder.Configuration[SharedDatabase.Setting]!));
        services.AddLoop<SharedKeys>().AddLoop<SharedCounts>().AddLoop<SharedFirstKeys>().AddLoop<SharedAccess>().AddLoop<SharedRunning>();
    }

    private static string DataOf(IServiceProvider provider) => GovernanceOptions.DataFolder(provider.GetRequiredService<IConfiguration>());

    private static IServiceCollection AddLoop<T>(this IServiceCollection services) where T : class, IHostedService
    {
        services.TryAddSingleton<T>();
        return services.AddHostedService(provider => provider.GetRequiredService<T>());
    }
}
