using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Growth;

/// <summary>
/// A swarm with more agents than fit into memory. A founder's birth is only noted, and is carried out when the founder is first needed.
/// From then on it is a real agent. The broker and the shards are real from the start. One caller at a time.
/// </summary>
/// <param name="ancestor">All founders descend from it. Its journal has at least 32 lessons.</param>
internal sealed class LazySwarm(LocalSwarm real, LocalHosts hosts, Meter meter, Heritage ancestor) : ISwarmUnits
{
    private readonly Dictionary<int, AgentId> _noted = [];

    public IBroker Broker => real.Broker;

    public IAgent Agent(int place) => new LazyAgent(this, place);

    public IShard Shard(int number) => real.Shard(number);

    /// <summary>Journals of 16 to 31 lessons leave the last page filled to every degree, as in a swarm that has lived for a while.</summary>
    private Heritage HeritageOf(int place) => ancestor with { Journal = [.. ancestor.Journal.Take(16 + (int)(SplitMix.Mix((ulong)place) % 16))] };

    private async Task<IAgent> RealAsync(int place, CancellationToken cancellationToken)
    {
        var agent = real.Agent(place);
        if (_noted.Remove(place, out var id))
            await meter.LeaveOutAsync(async () =>
            {
                await agent.BearAsync(new(id, HeritageOf(place)), cancellationToken);
                // The first question trains the network on the journal.
                await agent.AskAsync(new(id, ancestor.Journal[0].Example.Embedding, [], WithResponse: false), cancellationToken);
            });
        return agent;
    }

    /// <summary>A founder that is only noted holds no lesson of this swarm. So a call that goes to all agents is counted, and needs no birth.</summary>
    private IAgent? RealOrCounted(int place)
    {
        if (!_noted.ContainsKey(place))
            return real.Agent(place);
        hosts.Add(new(Calls: 1));
        return null;
    }

    private sealed class LazyAgent(LazySwarm swarm, int place) : IAgent
    {
        public async Task<Opinion?> AskAsync(Inquiry inquiry, CancellationToken cancellationToken) =>
            await (await swarm.RealAsync(place, cancellationToken)).AskAsync(inquiry, cancellationToken);

        public async Task<Learned?> LearnAsync(Teaching teaching, CancellationToken cancellationToken) =>
            await (await swarm.RealAsync(place, cancellationToken)).LearnAsync(teaching, cancellationToken);

        public async Task<Heritage?> BequeathAsync(AgentId agent, CancellationToken cancellationToken) =>
            await (await swarm.RealAsync(place, cancellationToken)).BequeathAsync(agent, cancellationToken);

        public async Task<AgentProfile?> DescribeAsync(AgentId agent, CancellationToken cancellationToken) =>
            await (await swarm.RealAsync(place, cancellationToken)).DescribeAsync(agent, cancellationToken);

        public async Task DieAsync(AgentId agent, CancellationToken cancellationToken) =>
            await (await swarm.RealAsync(place, cancellationToken)).DieAsync(agent, cancellationToken);

        public Task<bool> ReviseAsync(Example example, CancellationToken cancellationToken) =>
            swarm.RealOrCounted(place)?.ReviseAsync(example, cancellationToken) ?? Task.FromResult(false);

        public Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken) =>
            swarm.RealOrCounted(place)?.ForgetAsync(lessons, cancellationToken) ?? Task.CompletedTask;

        public async Task BearAsync(Birth birth, CancellationToken cancellationToken)
        {
            if (birth.Heritage.Generation == 0)
                swarm._noted[place] = birth.Child;
            else
                await (await swarm.RealAsync(place, cancellationToken)).BearAsync(birth, cancellationToken);
        }
    }
}
