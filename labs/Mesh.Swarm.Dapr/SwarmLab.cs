using Mesh.Learning;
using Mesh.Learning.Comparison;
using Mesh.Learning.Swarms;
using Mesh.Swarm.Dapr.Hosted;
using Mesh.Swarm.Dapr.Routing;
using Mesh.Swarm.Remote;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Mesh.Swarm.Dapr;

/// <summary>The swarm as actors in the workers, unless the router's services have other <see cref="ISwarmUnits"/>.</summary>
public sealed class SwarmLab : ISwarmLab
{
    private const string Section = ISwarmLab.Section;

    public IReadOnlyList<Contender> Contenders =>
    [
        Local("nearest memories", LearningMethod.Memories), Local("swarm", LearningMethod.Swarm),
        Local("swarm with memories", LearningMethod.SwarmMemories),
    ];

    public ISwarm Open(IServiceProvider services, string member, TimeSpan adviceTimeout)
    {
        var configuration = services.GetRequiredService<IConfiguration>();
        var options = configuration.GetSection(Section).Get<SwarmOptions>() ?? new();
        if (FaultOf(options, configuration) is { } fault)
            throw new OptionsValidationException(Options.DefaultName, typeof(SwarmOptions), [fault]);
        var units = services.GetService<ISwarmUnits>()
            ?? new RemoteSwarm(new ActorCalls(services.GetRequiredService<SidecarHttp>(), member).SendAsync, options);
        return new RoutedSwarm(units, options, adviceTimeout, services.GetRequiredService<TimeProvider>());
    }

    public ISwarmUnit Host(IServiceProvider services, string actorType, string actorId) =>
        new ActorUnit(actorType, actorId, services.GetRequiredService<SidecarHttp>(), services.GetRequiredService<TimeProvider>());

    private static Contender Local(string name, LearningMethod method) =>
        new(name, IsTrained: true, method, () => new LocalSwarm(new()).Learner(method));

    private static string? FaultOf(SwarmOptions options, IConfiguration configuration)
    {
        if (options.KeepsTexts)
            return $"{Section}:KeepsTexts cannot be set: the router keeps no texts of questions.";
        if (configuration[$"{Section}:{nameof(SwarmOptions.AdviceDeadline)}"] is { Length: > 0 })
            return $"{Section}:AdviceDeadline cannot be set: set Mesh:Learning:AdviceTimeout.";
        try
        {
            options.Checked();
            return null;
        }
        catch (ArgumentException fault)
        {
            return $"{Section}: {fault.Message}";
        }
    }
}
