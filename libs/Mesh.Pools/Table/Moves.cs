using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Table;

/// <summary>
/// How a connected replica changes its worker while it answers. In a move, the table loads a second copy on a better worker, and then sends its orders there.
/// A handover follows, as it does when Dapr moves the actor: the old connection is used until the new worker is ready.
/// </summary>
internal sealed class Moves(OrderRunner orders, HostChoice hosts, Residency residency, ReplicaOptions options, TimeProvider time)
{
    /// <summary>A first load on a GPU can keep a worker from answering for a minute.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(2);

    /// <summary>For a row that is ready. If there is a better worker, the row gets an order for the next step there.</summary>
    public Replica Improve(Replica row)
    {
        if (!HostChoice.IsMovable(row) || orders.HostOf(row).IsSuspended)
            return row;
        row = hosts.Note(row);
        if (!row.History.MayMove(time))
            return row;
        // A worker that is busy loading may count as away. So may this one, but not for long: it has just answered.
        (row, var best) = row.Move is { } busy && MayBeBusy(busy) && hosts.Find(row, busy.Worker, busy.Report) is { Hardware: null } ? (row, busy.Worker)
            : hosts.WorkerOf(row) is { Hardware: null } ? (row, row.Host)
            : hosts.Best(row);
        if (row.Move?.Worker != best || best == row.Host)
            row = hosts.AbandonMove(row);
        if (best == row.Host)
            return row;
        var move = row.Move ?? new(best);
        return Give(row, move, move.Report is null or { State: ExpertState.Unknown } ? OrderKind.Inspect : OrderKind.Describe);
    }

    /// <summary>An order to the worker of a move has ended. After the last step, that worker is the row's host.</summary>
    public Replica OnStep(Replica row, OrderEnded ended) => (row.Move, ended) switch
    {
        (null, _) => row,
        ({ IsRecalled: true }, _) => Postpone(row),
        ({ } move, Reported reported) => OnReport(row, move with { Report = reported.Report, HeardAt = time.GetTimestamp() }),
        ({ } move, _) => MayBeBusy(move) ? row : Postpone(row) with { Order = new(OrderKind.Check) { Target = move } },
    };

    /// <summary>Gives up the move, but not before its worker has answered: the order to leave must not overtake the one to load.</summary>
    public Replica Recall(Replica row) => row.Move is not { } move ? row : row.Order.Target is null ? Postpone(row) : row with { Move = move with { IsRecalled = true } };

    /// <param name="there">From another worker than the one of the connection.</param>
    /// <returns>The row, perhaps with an order. Null: the old connection is to be given up.</returns>
    public Replica? HandOver(Replica row, ExpertStatus there)
    {
        var (hasStream, resident) = (row.Connection!.OutlivesSidecar, residency.Of(row.Id));
        if (there.Model is { } other && other.TokenizerFingerprint != row.Observed.Model!.TokenizerFingerprint)
            return null;
        var handover = row.Handover ?? new(time.GetTimestamp(), there.Worker);
        // The actor may move on before the copy is loaded.
        if (there.State == ExpertState.Refused || there.Worker != handover.Worker)
        {
            handover.Memory?.Dispose();
            handover = new(handover.Since, there.Worker);
        }
        if (there is { State: ExpertState.Unloaded, Model: { } card, Memory: { } memory } && row.Order.Kind != OrderKind.Load)
        {
            // For a moment the model is in memory twice. Without a stream the old worker has dropped it already.
            // A second chain would need the memory of the first on its machines.
            if (hasStream && handover.Memory is null && !card.IsSplit)
                handover = handover with { Memory = residency.TryReserve(memory, card.MemoryBytes, gpuBytes: card.GpuBytes, replaced: resident) };
            if (!hasStream || handover.Memory is not null)
                return row.Give(OrderKind.Load) with { Handover = handover };
        }
        // A stream goes on at the old worker; without memory for two copies, only until its answers have ended. Actor calls go to the new worker at once, and that
        // answers no step while it loads. A download can take long, so this wait has a limit.
        return there.State switch
        {
            ExpertState.Ready when there.Model is not null => row.Give(OrderKind.Connect) with { Handover = handover },
            _ when hasStream => there.State != ExpertState.Unloaded || resident.IsHeld ? row with { Handover = handover } : null,
            ExpertState.Loading or ExpertState.Unloaded when time.GetElapsedTime(handover.Since) < options.MoveGrace => row with { Handover = handover },
            _ => null,
        };
    }

    private static Replica Give(Replica row, Move move, OrderKind order) => row with { Move = move, Order = new(order) { Target = move } };

    private Replica OnReport(Replica row, Move move)
    {
        var (there, resident) = (move.Report!, residency.Of(row.Id));
        row = row with { Move = move };
        // A worker that stays unloaded and gives a reason has too little free memory. No move builds a chain.
        if (there is { State: ExpertState.Refused or ExpertState.Draining } or { State: ExpertState.Unloaded, Reason: not null } or { Download.Failure: not null }
            or { State: ExpertState.Unloaded, Model.IsSplit: true })
            return hosts.AbandonMove(hosts.Find(row, move.Worker, there) is { } refuser ? row with { History = row.History.AfterRefusal(refuser, time) } : row);
        if (there.State == ExpertState.Ready)
            return Switch(row, move);
        if (there is not { State: ExpertState.Unloaded, Model: { } card, Memory: { } memory } || row.Order.Kind == OrderKind.Load)
            return row;
        if ((move.Memory ?? residency.TryReserve(memory, card.MemoryBytes, () => orders.Post(new MoveRecalled(row.Id)), card.GpuBytes, resident)) is { } reserved)
            return Give(row, move with { Memory = reserved }, OrderKind.Load);
        // Where any worker will do, nothing is gained by interrupting the replica.
        if (move.Worker is null)
            return Postpone(row);
        // A machine without memory for two copies gives up the old one first, between two requests.
        return memory.Machine == row.Observed.Memory?.Machine && !resident.IsHeld ? Switch(row, move) : row;
    }

    private Replica Switch(Replica row, Move move) => hosts.Note(hosts.Switch(row, move.Worker) with { Report = move.Report });

    private Replica Postpone(Replica row) => hosts.AbandonMove(row) with { History = row.History.AfterSetback(time, options.Random) };

    /// <summary>The worker was told to load the copy, and has not been silent for too long.</summary>
    private bool MayBeBusy(Move move) => move.Memory is not null && time.GetElapsedTime(move.HeardAt) < MaxSilence;
}
