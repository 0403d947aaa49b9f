using Mesh.Contracts.Requests;
using Mesh.Learning;
using Mesh.Learning.Lessons;
using Mesh.Learning.Swarms;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Learning;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Dapr.Routing;

/// <param name="adviceTimeout">How long an answer waits for advice.</param>
internal sealed class RoutedSwarm(ISwarmUnits units, SwarmOptions options, TimeSpan adviceTimeout, TimeProvider time) : ISwarm
{
    private const int MostShown = 64;

    /// <summary>The part of the router's wait that units get. What those in time have said is used; after the router's wait all would be lost.</summary>
    private const double AdviceShare = 0.8;

    public ILearner LearnerOf(LearningMethod method)
    {
        var deadline = TimeSpan.FromMilliseconds(Math.Max(1, AdviceShare * adviceTimeout.TotalMilliseconds));
        return new SwarmLearner(method, units, options with { AdviceDeadline = deadline }, time);
    }

    public async Task<SwarmStatus> ReadStatusAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(options.CallDeadline, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await ReadAsync(either.Token);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            var reason = deadline.IsCancellationRequested ? $"It took more than {options.CallDeadline.TotalSeconds:0.###} s." : fault.Message;
            throw new ApiException(ErrorKind.Unavailable, $"The swarm does not answer. {reason}", code: "state_unavailable")
            {
                RetryAfter = TimeSpan.FromSeconds(5),
            };
        }
    }

    private async Task<SwarmStatus> ReadAsync(CancellationToken cancellationToken)
    {
        var census = await units.Broker.CountAsync(cancellationToken);
        var living = await units.Broker.SampleAsync(new(MostShown, 0), cancellationToken);
        var profiles = await Task.WhenAll(living.Select(agent => units.Agent(agent.Place).DescribeAsync(agent, cancellationToken)));
        var shards = await Task.WhenAll(Enumerable.Range(0, options.Shards).Select(shard => units.Shard(shard).CountAsync(cancellationToken)));
        var agents = profiles.OfType<AgentProfile>().Select(p => new LivingAgent(p.Agent.Number, p.Generation, Math.Round(p.Fitness, 3), p.Interactions));
        return new(
            census.Living, census.Unborn.Count, census.Generation, census.Divisions, census.Displaced, census.Disused, [.. agents.OrderBy(agent => agent.Number)],
            shards.Sum() / Math.Min(options.Copies, options.Shards), shards);
    }
}
