using Mesh.Contracts.Experts;
using Mesh.Diagnosis.Layouts;
using Mesh.Pools.Memory;

namespace Mesh.Diagnosis.Replaying;

/// <summary>Plays a replica's host: it loads and unloads as the router's own <see cref="Residency"/> says.</summary>
internal sealed class ReplayedReplica
{
    private readonly Resident _resident;
    private readonly ExpertStatus _status;
    private readonly double _loadSeconds;
    private ExpertState _state;

    /// <param name="first">The expert's first replica; null for that one.</param>
    public ReplayedReplica(Residency residency, ExpertId id, ExpertId? first, string expert, LayoutReplica replica, double loadSeconds)
    {
        (Expert, Layout, _loadSeconds, _resident) = (expert, replica, loadSeconds, residency.Add(id, replica.KeepAlive, first));
        _status = new()
        {
            Id = id,
            State = ExpertState.Unloaded,
            Worker = replica.Machine,
            Memory = replica.Status.Memory,
            KeepAlive = replica.Status.KeepAlive,
            Model = replica.Card with { Offload = null },
        };
        Become(ExpertState.Unloaded);
    }

    public ExpertId Id => _status.Id;

    public string Expert { get; }

    public LayoutReplica Layout { get; }

    public bool IsReady => _state == ExpertState.Ready;

    /// <summary>Infinite unless it is being loaded.</summary>
    public double ReadyAt { get; private set; } = double.PositiveInfinity;

    /// <summary>The requests that hold it.</summary>
    public int Sessions { get; set; }

    private bool WasLoaded { get; set; }

    /// <returns>Whether its state has changed.</returns>
    public bool Follow(double now)
    {
        if (_resident.IsLeaving)
            Become(ExpertState.Unloaded);
        else if (ReadyAt <= now)
            Become(ExpertState.Ready);
        else if (_state == ExpertState.Unloaded && _resident.IsIn && _resident.TryBeginLoad())
        {
            Become(ExpertState.Loading);
            // Nobody knows what was loaded before the first record, so the first load is free in every replay.
            (ReadyAt, WasLoaded) = (WasLoaded ? now + _loadSeconds : now, true);
        }
        else
            return false;
        return true;
    }

    private void Become(ExpertState state)
    {
        (_state, ReadyAt) = (state, double.PositiveInfinity);
        _resident.Report(_status with { State = state });
    }
}
