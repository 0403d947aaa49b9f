using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Router.Api.Settings;

namespace Router.Api.Workers;

/// <summary>The experts, as one line of <c>Program.cs</c>: <see cref="IExpertDirectory"/> and <see cref="IExpertFamilies"/>.</summary>
internal static class ExpertServices
{
    public static void AddExperts(this IHostApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddOptions<RegistryOptions>().BindConfiguration(RegistryOptions.Section).ValidateDataAnnotations().ValidateOnStart();
        services.TryAddSingleton(TimeProvider.System);
        services.AddDaprClient();
        services.AddSingleton<ExpertMetrics>().AddSingleton<IdlePace>();
        services.TryAddSingleton<ISpecStore, DaprSpecStore>();
        services.TryAddSingleton<IExpertActors, DaprExpertActors>();
        services.TryAddSingleton<IEmbedder, ActorEmbedder>();
        services.AddSingleton<DirectTransport>().AddSingleton<ActorTransport>().AddSingleton<ChosenTransport>();
        services.TryAddSingleton<IExpertTransport>(provider => new GovernedTransport(provider.GetRequiredService<ChosenTransport>(), provider.GetRequiredService<IMeshNode>()));
        services.TryAddSingleton<ITokenizerFiles, TokenizerFiles>();
        services.AddSingleton<ExpertSet>().AddSingleton<ExpertRegistry>();
        services.AddSingleton<IExpertDirectory>(provider => provider.GetRequiredService<ExpertRegistry>());
        services.AddSingleton<IExpertFamilies>(provider => provider.GetRequiredService<ExpertSet>().Families);
        services.AddSingleton<WorkerList>(provider => provider.GetRequiredService<ExpertSet>().Workers);
        services.AddHostedService(provider => provider.GetRequiredService<ExpertRegistry>());
        services.AddSingleton<CatalogueRules>();
        if (ModelName.IsOfWorkers(builder.Configuration["Mesh:Models"]))
            services.AddHostedService(provider => ActivatorUtilities.CreateInstance<WorkerCatalogue>(
                provider, new Func<Catalogue, bool, CancellationToken, Task>(provider.GetRequiredService<CatalogueRules>().ApplyAsync)));
        else
            services.AddHostedService<FolderCatalogue>();
    }
}
