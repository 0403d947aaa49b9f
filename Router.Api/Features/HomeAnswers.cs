namespace Router.Api.Features;

/// <summary>The latest answers whose texts no untrusted machine may read, by their ids. A rating brings those texts again. Safe for concurrent use.</summary>
internal sealed class HomeAnswers
{
    private const int Most = 65_536;

    private readonly HashSet<string> _ids = [];
    private readonly Queue<string> _order = [];

    public void Add(string id)
    {
        lock (_ids)
        {
            if (_ids.Add(id))
                _order.Enqueue(id);
            if (_order.Count > Most)
                _ids.Remove(_order.Dequeue());
        }
    }

    public bool Contains(string id)
    {
        lock (_ids)
            return _ids.Contains(id);
    }
}
