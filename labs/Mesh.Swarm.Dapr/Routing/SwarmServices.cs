using Mesh.Learning;
using Mesh.Learning.Lessons;
using Mesh.Swarm.Learning;
using Mesh.Swarm.Remote;
using Mesh.Swarm.Units;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Mesh.Swarm.Dapr.Routing;

/// <summary>What the swarm needs to know of its router.</summary>
/// <param name="Member">Whose swarm it is.</param>
/// <param name="AdviceTimeout">How long an answer waits for advice.</param>
public sealed record SwarmOwner(string Member, TimeSpan AdviceTimeout);

/// <summary>The swarm's three methods of learning. A learner is made when its method is first used, and calls nobody before.</summary>
public static class SwarmServices
{
    public const string Section = "Mesh:Swarm";

    /// <summary>The part of the router's wait that units get. What those in time have said is used; after the router's wait all would be lost.</summary>
    private const double AdviceShare = 0.8;

    public static void AddSwarm(this IServiceCollection services, Func<IServiceProvider, SwarmOwner> owner)
    {
        services.AddSingleton(owner);
        services.AddOptions<SwarmOptions>().BindConfiguration(Section).ValidateOnStart();
        services.AddSingleton<IValidateOptions<SwarmOptions>, Validation>();
        services.TryAddSingleton<SidecarHttp>();
        services.TryAddSingleton<ISwarmUnits>(provider => new RemoteSwarm(
            new ActorCalls(provider.GetRequiredService<SidecarHttp>(), provider.GetRequiredService<SwarmOwner>().Member).SendAsync, provider.Options<SwarmOptions>()));
        foreach (var method in (LearningMethod[])[LearningMethod.Memories, LearningMethod.Swarm, LearningMethod.SwarmMemories])
            services.AddKeyedSingleton<ILearner>(method, (provider, _) => LearnerOf(method, provider));
    }

    private static SwarmLearner LearnerOf(LearningMethod method, IServiceProvider provider)
    {
        var deadline = TimeSpan.FromMilliseconds(Math.Max(1, AdviceShare * provider.GetRequiredService<SwarmOwner>().AdviceTimeout.TotalMilliseconds));
        var options = provider.Options<SwarmOptions>() with { AdviceDeadline = deadline };
        return new(method, provider.GetRequiredService<ISwarmUnits>(), options, provider.GetRequiredService<TimeProvider>());
    }

    private static T Options<T>(this IServiceProvider provider) where T : class => provider.GetRequiredService<IOptions<T>>().Value;

    private sealed class Validation(IConfiguration configuration) : IValidateOptions<SwarmOptions>
    {
        public ValidateOptionsResult Validate(string? name, SwarmOptions options)
        {
            if (options.KeepsTexts)
                return ValidateOptionsResult.Fail($"{Section}:KeepsTexts cannot be set: the router keeps no texts of questions.");
            if (configuration[$"{Section}:{nameof(SwarmOptions.AdviceDeadline)}"] is { Length: > 0 })
                return ValidateOptionsResult.Fail($"{Section}:AdviceDeadline cannot be set: set Mesh:Learning:AdviceTimeout.");
            try
            {
                options.Checked();
                return ValidateOptionsResult.Success;
            }
            catch (ArgumentException fault)
            {
                return ValidateOptionsResult.Fail($"{Section}: {fault.Message}");
            }
        }
    }
}
