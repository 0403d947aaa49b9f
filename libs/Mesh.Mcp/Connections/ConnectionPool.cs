using Mesh.Mcp.Setup;

namespace Mesh.Mcp.Connections;

/// <summary>Shares one connection to each server, and closes those that are broken, idle or no longer set up.</summary>
internal sealed class ConnectionPool(LiveSetup setup, TimeProvider time) : IAsyncDisposable
{
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(30), PollInterval = TimeSpan.FromSeconds(5);
    private readonly Lock _lock = new();
    private readonly List<Shared> _open = [];
    private readonly List<Task> _closing = [];
    private ITimer? _timer;
    private bool _isDisposed;

    public async Task<T> UseAsync<T>(string name, ServerEntry entry, Func<Connection, Task<T>> use)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var shared = Take(name, entry);
            try
            {
                return await use(shared.Connection);
            }
            catch (StaleSessionException) when (isFirst)
            {
                // The server has restarted, and refused the request. This is the only repetition.
            }
            finally
            {
                lock (_lock)
                    (shared.Users, shared.UsedAt) = (shared.Users - 1, time.GetTimestamp());
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
            _isDisposed = true;
        Sweep();
        await Task.WhenAll(_closing);
    }

    private Shared Take(string name, ServerEntry entry)
    {
        lock (_lock)
        {
            if (_isDisposed)
                throw new IOException("The mesh is stopping.");
            Sweep();
            if (_open.Find(open => open.Name == name && !open.Connection.IsBroken && open.Connection.Entry.StartsLike(entry)) is not { } shared)
                _open.Add(shared = new(name, new(entry, time)));
            shared.Users++;
            _timer ??= time.CreateTimer(_ => Sweep(), null, PollInterval, PollInterval);
            return shared;
        }
    }

    private void Sweep()
    {
        lock (_lock)
        {
            var servers = setup.Read().Servers;
            foreach (var shared in _open.FindAll(open => _isDisposed || servers.GetValueOrDefault(open.Name)?.StartsLike(open.Connection.Entry) != true
                || (open.Users == 0 && (open.Connection.IsBroken || time.GetElapsedTime(open.UsedAt) >= IdleTimeout))))
            {
                _open.Remove(shared);
                _closing.RemoveAll(closing => closing.IsCompleted);
                _closing.Add(Task.Run(() => shared.Connection.DisposeAsync().AsTask()));
            }
            if (_open.Count > 0)
                return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    private sealed record Shared(string Name, Connection Connection)
    {
        public int Users { get; set; }

        public long UsedAt { get; set; }
    }
}
