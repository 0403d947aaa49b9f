using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>Where a lane's expert computes: the replicas that could, those that did, and what the session adds to the load of the one that does. Pooled with its lane.</summary>
internal sealed class Seat
{
    /// <summary>The replicas in the order in which they had the seat, each with its <see cref="FirstPart"/>.</summary>
    private readonly List<(ExpertId Replica, int FirstPart)> _sitters = [];
    private ExpertLoad? _load;
    private int _unread;

    /// <summary>A lane may vacate and occupy the same replica many times, which is still one request.</summary>
    private bool _isCounted;

    /// <summary>Those that are admitted now. Changing it does not move the lane.</summary>
    public ExpertPeer[] Replicas { get; set; } = [];

    /// <summary>A replica that takes over gets a new one, so that no replica ever sees the same session twice.</summary>
    public SessionId Session { get; set; }

    /// <summary>The first token of the answer, from 0, that the present replica had weight in; <see cref="int.MaxValue"/> while there is none.</summary>
    public int FirstPart
    {
        get => _sitters[^1].FirstPart;
        set => _sitters[^1] = (_sitters[^1].Replica, value);
    }

    /// <summary>The replicas that had weight in the answer.</summary>
    public IEnumerable<ExpertId> Parts => _sitters.Where(sitter => sitter.FirstPart < int.MaxValue).Select(sitter => sitter.Replica);

    public bool HasChoice => Replicas.Length > 1;

    public void Begin(ReplicaId replica)
    {
        _isCounted = false;
        _sitters.Clear();
        _sitters.Add((replica.Name, int.MaxValue));
    }

    public void MoveTo(ReplicaId replica)
    {
        Vacate();
        if (FirstPart == int.MaxValue)
            _sitters.RemoveAt(_sitters.Count - 1);
        _sitters.Add((replica.Name, int.MaxValue));
        (Session, _isCounted) = (SessionId.New(), false);
    }

    public bool HasHadAny(List<ExpertId> replicas) => _sitters.Exists(sitter => replicas.Contains(sitter.Replica));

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
        if (!_isCounted)
            load.AddRequest();
        _isCounted = true;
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
        for (var i = 0; i < _sitters.Count; i++)
            if (_sitters[i].FirstPart >= from)
                _sitters[i] = (_sitters[i].Replica, int.MaxValue);
    }
}
