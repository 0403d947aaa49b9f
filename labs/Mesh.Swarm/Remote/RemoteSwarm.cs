using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Remote;

/// <summary>Units in other processes. A call throws what the transport throws.</summary>
public sealed class RemoteSwarm(UnitTransport transport, SwarmOptions options) : ISwarmUnits
{
    public IBroker Broker => new RemoteBroker(new(transport, options, UnitKind.Broker, 0));

    public IAgent Agent(int place) => new RemoteAgent(new(transport, options, UnitKind.Agent, place));

    public IShard Shard(int number) => new RemoteShard(new(transport, options, UnitKind.Shard, number));

    private sealed class Unit(UnitTransport transport, SwarmOptions options, UnitKind kind, int number)
    {
        public async Task<TReply> CallAsync<TReply>(UnitMethod method, object? message, CancellationToken cancellationToken) =>
            SwarmJson.Read<TReply>(await transport(kind, number, new(method, options, SwarmJson.Write(message)), cancellationToken));

        public Task TellAsync(UnitMethod method, object message, CancellationToken cancellationToken) => CallAsync<bool>(method, message, cancellationToken);
    }

    private sealed class RemoteAgent(Unit unit) : IAgent
    {
        public Task<Opinion?> AskAsync(Inquiry inquiry, CancellationToken cancellationToken) => unit.CallAsync<Opinion?>(UnitMethod.Ask, inquiry, cancellationToken);

        public Task<Learned?> LearnAsync(Teaching teaching, CancellationToken cancellationToken) => unit.CallAsync<Learned?>(UnitMethod.Learn, teaching, cancellationToken);

        public Task<bool> ReviseAsync(Example example, CancellationToken cancellationToken) => unit.CallAsync<bool>(UnitMethod.Revise, example, cancellationToken);

        public Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken) => unit.TellAsync(UnitMethod.Forget, lessons, cancellationToken);

        public Task<Heritage?> BequeathAsync(AgentId agent, CancellationToken cancellationToken) => unit.CallAsync<Heritage?>(UnitMethod.Bequeath, agent, cancellationToken);

        public Task BearAsync(Birth birth, CancellationToken cancellationToken) => unit.TellAsync(UnitMethod.Bear, birth, cancellationToken);

        public Task DieAsync(AgentId agent, CancellationToken cancellationToken) => unit.TellAsync(UnitMethod.Die, agent, cancellationToken);

        public Task<AgentProfile?> DescribeAsync(AgentId agent, CancellationToken cancellationToken) =>
            unit.CallAsync<AgentProfile?>(UnitMethod.Describe, agent, cancellationToken);
    }

    private sealed class RemoteShard(Unit unit) : IShard
    {
        public Task<IReadOnlyList<Neighbour>> RecallAsync(Cue cue, CancellationToken cancellationToken) =>
            unit.CallAsync<IReadOnlyList<Neighbour>>(UnitMethod.Recall, cue, cancellationToken);

        public Task KeepAsync(Memory memory, CancellationToken cancellationToken) => unit.TellAsync(UnitMethod.Keep, memory, cancellationToken);

        public Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken) => unit.TellAsync(UnitMethod.Forget, lessons, cancellationToken);

        public Task<int> CountAsync(CancellationToken cancellationToken) => unit.CallAsync<int>(UnitMethod.Count, null, cancellationToken);
    }

    private sealed class RemoteBroker(Unit unit) : IBroker
    {
        public Task<IReadOnlyList<AgentId>> SampleAsync(Sample sample, CancellationToken cancellationToken) =>
            unit.CallAsync<IReadOnlyList<AgentId>>(UnitMethod.Sample, sample, cancellationToken);

        public Task<Census> ReportAsync(Report report, CancellationToken cancellationToken) => unit.CallAsync<Census>(UnitMethod.Report, report, cancellationToken);

        public Task<Census> CountAsync(CancellationToken cancellationToken) => unit.CallAsync<Census>(UnitMethod.Count, null, cancellationToken);
    }
}
