using Mesh.Store;

namespace Mesh.Features;

/// <summary>The latest answers whose texts no untrusted machine may read, by their ids. A rating brings those texts again. Safe for concurrent use.</summary>
public sealed class HomeAnswers
{
    private const int Most = 65_536;

    private static readonly JournalTopic Topic = new("home", Most);

    private readonly SharedJournal _shared;
    private readonly HashSet<string> _ids = [];
    private readonly Queue<string> _order = [];

    public HomeAnswers(SharedJournal shared)
    {
        _shared = shared;
        shared.Follow<string>(Topic, id => Keep(id));
    }

    public void Add(string id)
    {
        if (Keep(id))
            _shared.Add(Topic, id, isUrgent: true);
    }

    public bool Contains(string id)
    {
        lock (_ids)
            return _ids.Contains(id);
    }

    private bool Keep(string id)
    {
        lock (_ids)
        {
            if (!_ids.Add(id))
                return false;
            _order.Enqueue(id);
            if (_order.Count > Most)
                _ids.Remove(_order.Dequeue());
            return true;
        }
    }
}
