using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Remote;

/// <summary>
/// One unit in the process that hosts it. It does not rely on an actor runtime for two things. Calls overlap when a caller gives up, so it takes turns itself.
/// A host is not told that a unit has moved away while its sidecar was dead, so it compares its copy's stamp with the store's.
/// </summary>
public sealed class HostedUnit(UnitKind kind, IUnitStore store, TimeProvider time) : IDisposable
{
    /// <summary>An answer waits for advice, so advice comes from a copy that was compared with the store at most so long ago.</summary>
    public static readonly TimeSpan AdviceAge = TimeSpan.FromSeconds(5);

    /// <summary>A unit that nobody calls for so long drops its copy. The next call loads it again.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(1);

    private readonly SemaphoreSlim _turn = new(1);
    private volatile Copy? _copy;
    private ITimer? _idle;
    private long _compared;

    /// <summary>Safe for concurrent use. It ends after the call's <see cref="SwarmOptions.CallDeadline"/>, not when the caller leaves.</summary>
    /// <exception cref="ArgumentException">This kind of unit has no such method, or a value is out of range.</exception>
    /// <exception cref="InvalidDataException">The message, or the stored state, cannot be read.</exception>
    public async Task<byte[]> CallAsync(UnitCall call)
    {
        using var deadline = new CancellationTokenSource(call.Options.Checked().CallDeadline, time);
        await _turn.WaitAsync(deadline.Token);
        try
        {
            _idle ??= time.CreateTimer(_ => _copy = null, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _idle.Change(IdleTimeout, Timeout.InfiniteTimeSpan);
            return await RunAsync(await UnitAsync(call, deadline.Token), call, deadline.Token);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _idle?.Dispose();

    private async Task<object> UnitAsync(UnitCall call, CancellationToken cancellationToken)
    {
        var (copy, isAdvice) = (_copy, call.Method is UnitMethod.Ask or UnitMethod.Recall);
        if (isAdvice && copy is { Store.Stamp: not null } && time.GetElapsedTime(_compared) < AdviceAge)
            return copy.Unit;
        var stamp = await StampedStore.ReadStampAsync(store, cancellationToken);
        _compared = time.GetTimestamp();
        if (copy is null || copy.Store.Stamp != stamp || (!isAdvice && copy.Options != call.Options))
            _copy = copy = Make(new(store, stamp), call.Options);
        return copy.Unit;
    }

    private Copy Make(StampedStore stamped, SwarmOptions options) => new(stamped, options, kind switch
    {
        UnitKind.Agent => new Agent(stamped),
        UnitKind.Shard => new Shard(stamped, options),
        _ => new Broker(stamped, options),
    });

    private static Task<byte[]> RunAsync(object unit, UnitCall call, CancellationToken token)
    {
        return (unit, call.Method) switch
        {
            (IAgent agent, UnitMethod.Ask) => ReplyAsync(agent.AskAsync(Message<Inquiry>(), token)),
            (IAgent agent, UnitMethod.Learn) => ReplyAsync(agent.LearnAsync(Message<Teaching>(), token)),
            (IAgent agent, UnitMethod.Revise) => ReplyAsync(agent.ReviseAsync(Message<Example>(), token)),
            (IAgent agent, UnitMethod.Forget) => DoneAsync(agent.ForgetAsync(Message<Guid[]>(), token)),
            (IAgent agent, UnitMethod.Bequeath) => ReplyAsync(agent.BequeathAsync(Message<AgentId>(), token)),
            (IAgent agent, UnitMethod.Bear) => DoneAsync(agent.BearAsync(Message<Birth>(), token)),
            (IAgent agent, UnitMethod.Die) => DoneAsync(agent.DieAsync(Message<AgentId>(), token)),
            (IAgent agent, UnitMethod.Describe) => ReplyAsync(agent.DescribeAsync(Message<AgentId>(), token)),
            (IShard shard, UnitMethod.Recall) => ReplyAsync(shard.RecallAsync(Message<Cue>(), token)),
            (IShard shard, UnitMethod.Keep) => DoneAsync(shard.KeepAsync(Message<Memory>(), token)),
            (IShard shard, UnitMethod.Forget) => DoneAsync(shard.ForgetAsync(Message<Guid[]>(), token)),
            (IShard shard, UnitMethod.Count) => ReplyAsync(shard.CountAsync(token)),
            (IBroker broker, UnitMethod.Sample) => ReplyAsync(broker.SampleAsync(Message<Sample>(), token)),
            (IBroker broker, UnitMethod.Report) => ReplyAsync(broker.ReportAsync(Message<Report>(), token)),
            (IBroker broker, UnitMethod.Count) => ReplyAsync(broker.CountAsync(token)),
            _ => throw new ArgumentException($"A unit of the kind {unit.GetType().Name} has no method {call.Method}."),
        };

        T Message<T>() => SwarmJson.Read<T>(call.Message) ?? throw new InvalidDataException($"The method {call.Method} needs a message.");
    }

    private static async Task<byte[]> ReplyAsync<T>(Task<T> reply) => SwarmJson.Write(await reply);

    private static async Task<byte[]> DoneAsync(Task work)
    {
        await work;
        return SwarmJson.Write(true);
    }

    private sealed record Copy(StampedStore Store, SwarmOptions Options, object Unit);
}
