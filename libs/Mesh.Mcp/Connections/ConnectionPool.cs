using Mesh.Contracts.Requests;
using Mesh.Mcp.Setup;

namespace Mesh.Mcp.Connections;

/// <summary>
/// Keeps one connection for each user of each server, because a session has state. A command's session is a process of its own.
/// It closes those that are broken, idle or no longer set up, and an idle one to make room. Safe for concurrent use.
/// </summary>
internal sealed class ConnectionPool(LiveSetup setup, TimeProvider time) : IAsyncDisposable
{
    public const int MaxProcessesPerServer = 8, MaxProcesses = ToolSetup.MaxServers, MaxHttpSessionsPerServer = 256, MaxHttpSessions = 1024;
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(30), PollInterval = TimeSpan.FromSeconds(5);
    private const int MaxRemembered = 16_384;

    private readonly Lock _lock = new();
    private readonly List<Session> _open = [];
    private readonly List<(bool IsProcess, Task Task)> _closing = [];

    /// <summary>Who has made a call, also in a session that has ended. The latest is last.</summary>
    private readonly OrderedDictionary<SessionKey, bool> _called = [];
    private ITimer? _timer;
    private long _uses;
    private bool _isDisposed;

    /// <exception cref="NoRoomException">A limit is reached, and no session is idle.</exception>
    public async Task<T> UseAsync<T>(SessionKey key, ServerEntry entry, Func<Connection, Task<T>> use)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var session = Take(key, entry);
            try
            {
                return await use(session.Connection);
            }
            catch (StaleSessionException) when (isFirst)
            {
                // The server has restarted, and refused the request. This is the only repetition.
            }
            finally
            {
                lock (_lock)
                    (session.Requests, session.UsedAt, session.LastUse) = (session.Requests - 1, time.GetTimestamp(), ++_uses);
            }
        }
    }

    /// <summary>For a call that has its result, so that the user learns of a lost session even if the call before has failed.</summary>
    public ToolSession NoteCall(Connection connection)
    {
        lock (_lock)
        {
            if (_open.Find(open => open.Connection == connection) is not { HasCalls: false } session)
                return ToolSession.Continued;
            var hadCalls = _called.Remove(session.Key);
            _called.Add(session.Key, session.HasCalls = true);
            if (_called.Count > MaxRemembered)
                _called.RemoveAt(0);
            return hadCalls ? ToolSession.Replaced : ToolSession.New;
        }
    }

    public Task EndAsync(IReadOnlyList<string> users)
    {
        lock (_lock)
        {
            foreach (var key in _called.Keys.Where(key => users.Contains(key.User)).ToList())
                _called.Remove(key);
            _open.FindAll(open => users.Contains(open.Key.User)).ForEach(Close);
            return Task.WhenAll(_closing.Select(closing => closing.Task));
        }
    }

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
            _isDisposed = true;
        Sweep();
        await EndAsync([]);
    }

    private Session Take(SessionKey key, ServerEntry entry)
    {
        lock (_lock)
        {
            if (_isDisposed)
                throw new IOException("The mesh is stopping.");
            Sweep();
            var session = _open.Find(open => open.Key == key && !open.Connection.IsBroken && open.Connection.Entry.StartsLike(entry)) ?? Open(key, entry);
            session.Requests++;
            _timer ??= time.CreateTimer(_ => Sweep(), null, PollInterval, PollInterval);
            return session;
        }
    }

    private Session Open(SessionKey key, ServerEntry entry)
    {
        var isProcess = entry.Url is null;
        MakeRoom(open => open.Key.Server == key.Server, isProcess ? MaxProcessesPerServer : MaxHttpSessionsPerServer, "of its sessions");
        MakeRoom(open => open.IsProcess == isProcess, isProcess ? MaxProcesses : MaxHttpSessions, "sessions at servers of its kind");
        // A process that is ending still counts.
        var room = Task.WhenAll(_closing.Where(closing => isProcess && closing.IsProcess).Select(closing => closing.Task));
        _open.Add(new(key, new(entry, room, time)));
        return _open[^1];
    }

    /// <summary>A session that has only listed tools has no state to lose, so it goes first.</summary>
    private void MakeRoom(Predicate<Session> counts, int limit, string what)
    {
        if (_open.FindAll(counts) is var sessions && sessions.Count >= limit)
            Close(sessions.Where(open => open.Requests == 0).MinBy(open => (open.HasCalls, open.LastUse))
                ?? throw new NoRoomException($"All {limit} {what} are in use. Try again soon."));
    }

    private void Sweep()
    {
        lock (_lock)
        {
            var servers = setup.Read().Servers;
            _open.FindAll(open => _isDisposed || servers.GetValueOrDefault(open.Key.Server)?.StartsLike(open.Connection.Entry) != true
                || (open.Requests == 0 && (open.Connection.IsBroken || time.GetElapsedTime(open.UsedAt) >= IdleTimeout))).ForEach(Close);
            if (_open.Count > 0)
                return;
            _timer?.Dispose();
            _timer = null;
        }
    }

    private void Close(Session session)
    {
        _open.Remove(session);
        _closing.RemoveAll(closing => closing.Task.IsCompleted);
        _closing.Add((session.IsProcess, Task.Run(() => session.Connection.DisposeAsync().AsTask())));
    }

    private sealed record Session(SessionKey Key, Connection Connection)
    {
        public bool IsProcess => Connection.Entry.Url is null;

        /// <summary>Those that are open.</summary>
        public int Requests { get; set; }

        public bool HasCalls { get; set; }

        public long UsedAt { get; set; }

        /// <summary>Orders uses that the clock cannot tell apart.</summary>
        public long LastUse { get; set; }
    }
}

/// <summary>Nothing was sent.</summary>
internal sealed class NoRoomException(string message) : Exception(message);
