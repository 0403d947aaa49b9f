using System.Collections.Concurrent;
using Mesh.Learning;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Learning;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Simulation;

/// <summary>All units in this process. A call runs on the caller's thread, so one caller at a time gets the same results in every run.</summary>
/// <param name="hosts">Null for speed: nothing is serialised or stored. With hosts, messages and state go through their bytes, and hosts can be killed.</param>
public sealed class LocalSwarm(SwarmOptions options, LocalHosts? hosts = null) : ISwarmUnits
{
    private readonly ConcurrentDictionary<int, IAgent> _agents = new();
    private readonly ConcurrentDictionary<int, IShard> _shards = new();

    public IBroker Broker { get; } = new LocalBroker(new("broker", 0, hosts, store => new Broker(store, options)));

    public IAgent Agent(int place) => _agents.GetOrAdd(place, _ => new LocalAgent(new($"agent-{place}", place, hosts, store => new Agent(store))));

    public IShard Shard(int number) => _shards.GetOrAdd(number, _ => new LocalShard(new($"shard-{number}", number, hosts, store => new Shard(store, options))));

    /// <summary>A learner on these units. It waits a minute for advice, so that a stall of the machine changes no result.</summary>
    /// <param name="founders">Null for those of <see cref="Founders.EvolvedAsync"/>.</param>
    public SwarmLearner Learner(LearningMethod method, IReadOnlyList<Genome>? founders = null) =>
        new(method, this, options with { AdviceDeadline = TimeSpan.FromMinutes(1) }, TimeProvider.System, founders);

    private sealed class LocalAgent(LocalUnit<Agent> unit) : IAgent
    {
        public Task<Opinion?> AskAsync(Inquiry inquiry, CancellationToken cancellationToken) => unit.CallAsync(inquiry, (a, m, t) => a.AskAsync(m, t), cancellationToken);

        public Task<Learned?> LearnAsync(Teaching teaching, CancellationToken cancellationToken) => unit.CallAsync(teaching, (a, m, t) => a.LearnAsync(m, t), cancellationToken);

        public Task<bool> ReviseAsync(Example example, CancellationToken cancellationToken) => unit.CallAsync(example, (a, m, t) => a.ReviseAsync(m, t), cancellationToken);

        public Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken) => unit.TellAsync(lessons, (a, m, t) => a.ForgetAsync(m, t), cancellationToken);

        public Task<Heritage?> BequeathAsync(AgentId agent, CancellationToken cancellationToken) => unit.CallAsync(agent, (a, m, t) => a.BequeathAsync(m, t), cancellationToken);

        public Task BearAsync(Birth birth, CancellationToken cancellationToken) => unit.TellAsync(birth, (a, m, t) => a.BearAsync(m, t), cancellationToken);

        public Task DieAsync(AgentId agent, CancellationToken cancellationToken) => unit.TellAsync(agent, (a, m, t) => a.DieAsync(m, t), cancellationToken);

        public Task<AgentProfile?> DescribeAsync(AgentId agent, CancellationToken cancellationToken) =>
            unit.CallAsync(agent, (a, m, t) => a.DescribeAsync(m, t), cancellationToken);
    }

    private sealed class LocalShard(LocalUnit<Shard> unit) : IShard
    {
        public Task<IReadOnlyList<Neighbour>> RecallAsync(Cue cue, CancellationToken cancellationToken) =>
            unit.CallAsync(cue, (s, m, t) => s.RecallAsync(m, t), cancellationToken);

        public Task KeepAsync(Memory memory, CancellationToken cancellationToken) => unit.TellAsync(memory, (s, m, t) => s.KeepAsync(m, t), cancellationToken);

        public Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken) => unit.TellAsync(lessons, (s, m, t) => s.ForgetAsync(m, t), cancellationToken);

        public Task<int> CountAsync(CancellationToken cancellationToken) => unit.CallAsync(0, (s, _, t) => s.CountAsync(t), cancellationToken);
    }

    private sealed class LocalBroker(LocalUnit<Broker> unit) : IBroker
    {
        public Task<IReadOnlyList<AgentId>> SampleAsync(Sample sample, CancellationToken cancellationToken) =>
            unit.CallAsync(sample, (b, m, t) => b.SampleAsync(m, t), cancellationToken);

        public Task<Census> ReportAsync(Report report, CancellationToken cancellationToken) => unit.CallAsync(report, (b, m, t) => b.ReportAsync(m, t), cancellationToken);

        public Task<Census> CountAsync(CancellationToken cancellationToken) => unit.CallAsync(0, (b, _, t) => b.CountAsync(t), cancellationToken);
    }
}
