using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>Where a lane's expert computes: the replicas that could, those that did, and what the session adds to the load of the one that does. Pooled with its lane.</summary>
internal sealed class Seat
{
    private ExpertLoad? _load;
    private int _unread;

    /// <summary>Those that are admitted now. Changing it does not move the lane.</summary>
    public ExpertPeer[] Replicas { get; set; } = [];

    /// <summary>A replica that takes over gets a new one, so that no replica ever sees the same session twice.</summary>
    public SessionId Session { get; set; }

    /// <summary>The replicas before this one, each with its <see cref="Lane.FirstPart"/>.</summary>
    public List<(ExpertId Replica, int FirstPart)> Earlier { get; } = [];

    public bool HasChoice => Replicas.Length > 1;

    /// <summary>The session counts in this load until <see cref="Vacate"/>.</summary>
    /// <param name="unread">Tokens that the replica has to read first; they count until <see cref="OnRead"/>.</param>
    public void Occupy(ExpertLoad load, int unread)
    {
        if (_load == load)
            return;
        Vacate();
        (_load, _unread) = (load, unread);
        load.AddSessions(1);
        load.AddUnread(unread);
    }

    public void OnRead()
    {
        if (_unread > 0)
            _load?.AddUnread(-_unread);
        _unread = 0;
    }

    public void Vacate()
    {
        OnRead();
        _load?.AddSessions(-1);
        _load = null;
    }

    /// <inheritdoc cref="Lane.Acquit"/>
    public void Acquit(int from)
    {
        for (var i = 0; i < Earlier.Count; i++)
            if (Earlier[i].FirstPart >= from)
                Earlier[i] = (Earlier[i].Replica, int.MaxValue);
    }
}
