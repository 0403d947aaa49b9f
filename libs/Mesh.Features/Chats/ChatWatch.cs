using Mesh.Contracts.Requests;
using Mesh.Features.Chats.Storage;
using Mesh.Store;

namespace Mesh.Features.Chats;

/// <summary>
/// Lets browsers wait for a change. One query asks for the cursors of all who wait here, so a change at another router shows too.
/// Safe for concurrent use.
/// </summary>
public sealed class ChatWatch(ChatStore store, IHostApplicationLifetime life, TimeProvider time, ILogger<ChatWatch> log)
    : SharedLoop(TimeSpan.FromMilliseconds(store.IsShared ? 400 : 1000), time, log)
{
    public const int MaxPerUser = 16;

    private const int MaxWaiters = 4096;

    /// <summary>Proxies commonly give up after a minute.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(50);

    private readonly TimeProvider _time = time;
    private readonly Lock _gate = new();
    private readonly List<Waiter> _waiters = [];

    public int Count
    {
        get
        {
            lock (_gate)
                return _waiters.Count;
        }
    }

    protected override bool MayRest => Count == 0;

    /// <summary>Tells of a change at this router.</summary>
    public void OnChanged() => _ = Wake();

    /// <summary>Ends when the user's cursor is another, after <see cref="MaxWait"/>, or when the router stops.</summary>
    /// <exception cref="ApiException">Busy: too many wait.</exception>
    public async Task WaitAsync(string owner, string cursor, CancellationToken cancellationToken)
    {
        var waiter = new Waiter(owner, cursor, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            if (_waiters.Count >= MaxWaiters || _waiters.Count(other => other.Owner == owner) >= MaxPerUser)
                throw ApiErrors.Busy($"Too many pages wait for chats. A user may have {MaxPerUser} open at a router.", MaxWait);
            _waiters.Add(waiter);
        }
        try
        {
            _ = Wake();
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, life.ApplicationStopping);
            await waiter.Changed.Task.WaitAsync(MaxWait, _time, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            lock (_gate)
                _waiters.Remove(waiter);
        }
    }

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        // Whoever comes during the query may know a later cursor than it reads.
        Waiter[] waiters;
        lock (_gate)
            waiters = [.. _waiters];
        if (waiters.Length == 0)
            return;
        var users = (await store.ReadUsersAsync(waiters.Select(waiter => waiter.Owner).Distinct(), cancellationToken)).ToDictionary(user => user.Owner);
        foreach (var waiter in waiters.Where(waiter => waiter.Cursor != (users.GetValueOrDefault(waiter.Owner)?.Cursor ?? "")))
            waiter.Changed.TrySetResult();
        // The router may have been killed during a deletion.
        foreach (var user in users.Values.Where(user => user.Epoch is null))
            await store.FinishDeletionAsync(user.Owner, cancellationToken);
    }

    private sealed record Waiter(string Owner, string Cursor, TaskCompletionSource Changed);
}
