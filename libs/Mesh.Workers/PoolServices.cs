using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Labs;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Questions;
using Mesh.Pools.Queueing;
using Mesh.Pools.Replicas;
using Mesh.Pools.Table;
using Mesh.Store.Settings;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Mesh.Workers;

/// <summary>Makes the token loop of one pool.</summary>
/// <param name="settings">For requests that bring none.</param>
public delegate ITokenLoop TokenLoopFactory(IExpertPool experts, RoutingSnapshot settings);

/// <summary>The directory of models, with a pool for each <see cref="ExpertFamily"/>. No part of a pool is a service of its own.</summary>
public static class PoolServices
{
    private const string Section = "Mesh:Ensemble";

    public static void AddPools(this IServiceCollection services)
    {
        services.AddOptions<EnsembleOptions>().BindConfiguration(Section).ValidateOnStart();
        services.AddSingleton<IValidateOptions<EnsembleOptions>, ValidateEnsembleOptions>();
        services.AddSingleton<GateSource>().AddHostedService<GateWarmer>().AddHostedService<TokenizerWarmer>();
        services.AddSingleton(provider => new ProfileFolder(Path.Combine(GovernanceOptions.DataFolder(provider.GetRequiredService<IConfiguration>()), "readers")));
        services.TryAddSingleton<TokenLoopFactory>(provider => (experts, settings) => new EnsembleTokenLoop(
            experts, settings.Options, provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger<EnsembleTokenLoop>>(),
            provider.GetServices<IGatePrior>(), settings.GateModel,
            settings.Options is { Fatigue: > 0 } or { Exploration: > 0 }
                ? Lab.Experiments.Create<IPriorLab>().PriorsOf(settings.Options, provider.GetRequiredService<TimeProvider>()) : null)
        {
            MaySpeak = () => provider.GetRequiredService<IPoolRules>().MaySpeak,
        });
        services.AddSingleton(provider => new Shutdown(
            Limits(provider).ShutdownGrace, provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping));
        services.AddSingleton<Residency>().AddSingleton<IPoolSource>(CreatePools);
        services.AddSingleton(provider => new ModelDirectory(
            provider.GetRequiredService<ExpertDirectory>(), provider.GetRequiredService<IPoolSource>(), provider.GetRequiredService<IPoolRules>(),
            provider.GetRequiredService<Residency>(), Limits(provider).LoadTimeout, provider.GetRequiredService<TimeProvider>(),
            provider.GetService<IRatings>())
        {
            Random = provider.GetRequiredService<Random>(),
            FixedEmbedder = provider.GetService<IOwnMachine>() is { } machine ? () => machine.Embedder : null,
        });
    }

    private static FamilyPools CreatePools(IServiceProvider provider)
    {
        var options = Limits(provider);
        var limits = new QueueLimits(
            options.MaxConcurrent ?? RouterOptions.SlotsPerReplica, options.MaxQueued ?? RouterOptions.QueuedPerReplica, options.QueueTimeout, options.BackgroundShare)
        {
            ConcurrentGrows = options.MaxConcurrent is null,
            QueuedGrows = options.MaxQueued is null,
        };
        FamilyPools? pools = null;
        // The pools share their machines, so the mesh's own work gives way to the users of any of them.
        var background = new BackgroundPace(limits, provider.GetRequiredService<TimeProvider>(), () => pools!.All[0].Queue.Limits);
        var (ensemble, gate) = (provider.GetRequiredService<IOptions<EnsembleOptions>>().Value, provider.GetRequiredService<GateSource>());
        return pools = new(provider.GetRequiredService<ReplicaTable>(), family => CreatePool(provider, family, new(ensemble, gate.Model), limits, background));
    }

    private static ModelPool CreatePool(IServiceProvider provider, ExpertFamily family, RoutingSnapshot settings, QueueLimits limits, BackgroundPace background)
    {
        var (options, time, embedder) = (Limits(provider), provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<IEmbedder>());
        var experts = provider.GetRequiredService<ExpertDirectory>();
        var tokenizers = family.IsOnServer ? null
            : ActivatorUtilities.CreateInstance<TokenizerSource>(
                provider, family, provider.GetRequiredService<IOptions<EnsembleOptions>>().Value.NoExpertGrace);
        return new()
        {
            Family = family.Key,
            Experts = family,
            Tokenizers = tokenizers,
            Settings = settings,
            GateReader = new(
                embedder, tokenizers, new(experts, expert => experts.Now.Families.Of(expert) == family, time),
                provider.GetRequiredService<ProfileFolder>(), options.QuestionTimeout, time, provider.GetRequiredService<ILogger<GateReader>>()),
            Loop = provider.GetRequiredService<TokenLoopFactory>()(family, settings),
            Embedder = embedder,
            Queue = new(limits, background, provider.GetRequiredService<Shutdown>(), provider.GetRequiredService<IPoolRules>(), time, family),
        };
    }

    private static RouterOptions Limits(IServiceProvider provider) => provider.GetRequiredService<IOptions<RouterOptions>>().Value;

    private sealed class ValidateEnsembleOptions : IValidateOptions<EnsembleOptions>
    {
        public ValidateOptionsResult Validate(string? name, EnsembleOptions options) =>
            options.Faults() is { Count: > 0 } faults ? ValidateOptionsResult.Fail(faults.Select(f => $"{Section}: {f}")) : ValidateOptionsResult.Success;
    }
}
