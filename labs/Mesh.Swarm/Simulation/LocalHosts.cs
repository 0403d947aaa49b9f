using Mesh.Swarm.Units;

namespace Mesh.Swarm.Simulation;

/// <summary>One save of a unit, as <see cref="LocalHosts.KillsAt"/> sees it: once before it is stored, and once after.</summary>
/// <param name="Unit"><c>broker</c>, <c>agent-PLACE</c> or <c>shard-NUMBER</c>.</param>
public readonly record struct Write(string Unit, int Bytes, bool IsStored);

/// <summary>Simulated hosts and the store that outlasts them. Agent or shard n is on host n modulo <paramref name="count"/>, the broker on host 0.</summary>
public sealed class LocalHosts(int count)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Unit, string Key), byte[]> _values = [];
    private readonly int[] _lives = new int[count];
    private readonly bool[] _down = new bool[count];
    private Traffic _traffic;

    public int Count => count;

    /// <summary>Of all units so far.</summary>
    public Traffic Traffic
    {
        get
        {
            lock (_lock)
                return _traffic;
        }
    }

    /// <summary>Says whether the unit's host is killed at this moment. It starts again at once, and the call fails with an <see cref="IOException"/>.</summary>
    public Func<Write, bool> KillsAt { get; set; } = _ => false;

    /// <summary>All that is stored.</summary>
    public IReadOnlyDictionary<(string Unit, string Key), byte[]> Stored()
    {
        lock (_lock)
            return _values.ToDictionary();
    }

    /// <summary>Its units lose what they hold in memory.</summary>
    /// <param name="staysDown">Calls fail until it is killed again without this.</param>
    public void Kill(int host, bool staysDown = false)
    {
        lock (_lock)
            (_lives[host], _down[host]) = (_lives[host] + 1, staysDown);
    }

    internal int LifeOf(int host)
    {
        lock (_lock)
            return _down[host] ? throw new IOException($"Host {host} is down.") : _lives[host];
    }

    internal void Add(Traffic traffic)
    {
        lock (_lock)
            _traffic += traffic;
    }

    internal IUnitStore StoreOf(string unit, int host) => new Store(this, unit, host);

    private void Save(string unit, int host, IReadOnlyList<Change> changes)
    {
        var values = changes.Select(change => (change.Key, Bytes: change.ToBytes())).ToList();
        var write = new Write(unit, values.Sum(value => value.Bytes?.Length ?? 0), IsStored: false);
        lock (_lock)
        {
            Survive(host, write);
            foreach (var (key, bytes) in values)
                if (bytes is null)
                    _values.Remove((unit, key));
                else
                    _values[(unit, key)] = bytes;
            _traffic += new Traffic(BytesWritten: write.Bytes);
            Survive(host, write with { IsStored = true });
        }
    }

    private void Survive(int host, Write write)
    {
        if (!KillsAt(write))
            return;
        Kill(host);
        throw new IOException($"Host {host} was killed.");
    }

    private sealed class Store(LocalHosts hosts, string unit, int host) : IUnitStore
    {
        public Task<byte[]?> GetAsync(string key, CancellationToken cancellationToken)
        {
            lock (hosts._lock)
            {
                var value = hosts._values.GetValueOrDefault((unit, key));
                hosts._traffic += new Traffic(BytesRead: value?.Length ?? 0);
                return Task.FromResult(value);
            }
        }

        public Task SaveAsync(IReadOnlyList<Change> changes, CancellationToken cancellationToken)
        {
            hosts.Save(unit, host, changes);
            return Task.CompletedTask;
        }
    }
}
