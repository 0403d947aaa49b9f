using Mesh.Store;

namespace Mesh.Features.Chats.Storage;

/// <summary>Deletes what the router keeps of a user's answers. It comes before the deletion of their messages, since only those name them.</summary>
public delegate Task ForgetAnswers(string owner, IReadOnlySet<string> answers, CancellationToken cancellationToken);

/// <summary>The chats of the users who sync. Safe for concurrent use. Calls throw <see cref="StateStoreException"/> if the store fails.</summary>
public sealed class ChatStore(Database database, ChatLimits limits, ForgetAnswers forget) : IDisposable
{
    /// <summary>A browser that is further behind gets the list first, and reads the messages later.</summary>
    private const int MaxChatsWithMessages = 200;

    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Syncing leaves most of the database's connections to others.</summary>
    private readonly SemaphoreSlim _turns = new(3);

    public bool IsShared => database.IsShared;

    public async Task<ChatStatus> ReadStatusAsync(string owner, CancellationToken cancellationToken) =>
        StatusOf((await ReadUsersAsync([owner], cancellationToken)).SingleOrDefault());

    public async Task<List<ChatUser>> ReadUsersAsync(IEnumerable<string> owners, CancellationToken cancellationToken) =>
        await RunAsync((_, users) => users.Read(owners), cancellationToken, writes: false);

    public async Task TurnOnAsync(string owner, CancellationToken cancellationToken)
    {
        await FinishDeletionAsync(owner, cancellationToken);
        await RunAsync((_, users) =>
        {
            users.Add(owner);
            return 0;
        }, cancellationToken);
    }

    /// <summary>Deletes all that is stored of the user.</summary>
    /// <param name="cursor">If given, it must be the user's last change.</param>
    /// <returns>How many chats there were. Null: the cursor is another, and nothing was done.</returns>
    public async Task<int?> TurnOffAsync(string owner, string? cursor, CancellationToken cancellationToken)
    {
        var count = await WithUserAsync<int?>(owner, 0, (users, user, rows) =>
        {
            if (cursor is not null && cursor != user.Cursor)
                return null;
            users.TurnOff(owner);
            return (int)rows.Count().Chats;
        }, cancellationToken);
        // Sync is off now, so nobody would ask again for the rest of the deletion.
        await FinishDeletionAsync(owner, CancellationToken.None);
        return count;
    }

    /// <summary>Removes the rows of a user who has turned sync off.</summary>
    public async Task FinishDeletionAsync(string owner, CancellationToken cancellationToken)
    {
        for (var hasMore = true; hasMore;)
            hasMore = await DeleteAsync(owner, isForgotten => RunAsync((sql, users) => users.Lock(owner, user =>
            {
                if (user is not { Epoch: null })
                    return false;
                var rows = new ChatRows(sql, owner);
                if (!isForgotten(rows.FindNextDeleted()) || rows.DeleteSome())
                    return true;
                users.Remove(owner);
                return false;
            }), cancellationToken), cancellationToken);
    }

    /// <summary>
    /// Stores the writes, and returns what has changed. The new cursor covers the writes, so a browser whose cursor is still known has lost none.
    /// </summary>
    /// <param name="cursor">Null: all chats are listed, without messages.</param>
    public Task<ChatChanges> ExchangeAsync(string owner, string? epoch, string? cursor, IReadOnlyList<ChatWrite> writes, CancellationToken cancellationToken) =>
        DeleteAsync(owner, isForgotten => WithUserAsync(owner, new ChatChanges(StatusOf(null), Reset: true, [], []), (users, user, rows) =>
        {
            if (user.Epoch != epoch || (cursor is null ? 0 : users.NumberOf(user, cursor)) is not { } after
                || !isForgotten(writes.SelectMany(write => ChatMerge.DeletedBy(write, rows))))
                return new(StatusOf(user), Reset: true, [], []);
            List<ChatRefusal> refused = [];
            if (writes.Count > 0)
            {
                var merge = new ChatMerge(rows, user.Change + 1, users.RoomOf(user), limits);
                foreach (var write in writes.OrderByDescending(write => write.IsDeleted))
                    if (merge.Apply(write) is { } refusal)
                        refused.Add(new(write.Id, refusal));
                user = merge.HasChanged ? users.Advance(user) : user;
            }
            var changed = rows.ChangedAfter(after);
            var read = cursor is null || changed.Count > MaxChatsWithMessages ? []
                : rows.ReadPage(changed.Where(chat => !chat.Deleted).Select(chat => (chat, after)));
            var chats = read.Concat(changed).Concat(rows.Find(writes.Select(write => write.Id))).DistinctBy(chat => chat.Id);
            return new(StatusOf(user), Reset: false, [.. chats], refused);
        }, cancellationToken, writes: writes.Count > 0), cancellationToken);

    /// <summary>In the given order, as many as fill a page. Those that the user does not have are left out.</summary>
    public Task<List<StoredChat>> ReadAsync(string owner, IReadOnlyList<(string Id, long After)> wanted, CancellationToken cancellationToken) =>
        WithUserAsync<List<StoredChat>>(owner, [], (_, _, rows) =>
        [
            .. rows.ReadPage(wanted.DistinctBy(one => one.Id).Join(
                rows.Find(wanted.Select(one => one.Id)).Where(chat => !chat.Deleted), one => one.Id, chat => chat.Id, (one, chat) => (chat, one.After))),
        ], cancellationToken, writes: false);

    /// <summary>An image comes before its message, so whoever gets the message finds it. One of a deleted chat is dropped.</summary>
    /// <returns>Whether sync is on in that epoch, and why there is no room.</returns>
    public Task<(bool IsOn, string? Refusal)> AddImageAsync(
        string owner, string epoch, string chat, long life, string id, byte[] body, CancellationToken cancellationToken) =>
        WithUserAsync<(bool, string?)>(owner, (false, null), (users, user, rows) =>
        {
            if (user.Epoch != epoch || rows.HasImage(chat, id) || ChatMerge.IsPast(rows.Find([chat]).SingleOrDefault(), life))
                return (user.Epoch == epoch, null);
            if (users.RoomOf(user) is var room && Math.Max(body.Length, ChatLimits.MinImageBytes) > room.Bytes)
                return (true, room.Refusal);
            rows.AddImage(chat, id, body, user.Change + 1);
            users.Recount(user);
            return (true, null);
        }, cancellationToken);

    /// <returns>Null while the user does not sync.</returns>
    public Task<T?> ReadAsync<T>(string owner, Func<ChatRows, T?> read, CancellationToken cancellationToken) where T : class =>
        WithUserAsync(owner, null, (_, _, rows) => read(rows), cancellationToken, writes: false);

    /// <summary>If the first user syncs, the second does so afterwards. The limits do not hold here, because a join must lose nothing.</summary>
    public async Task MoveAsync(string from, string to, CancellationToken cancellationToken)
    {
        while (from != to && (await ReadStatusAsync(from, cancellationToken)).Sync)
        {
            await TurnOnAsync(to, cancellationToken);
            await RunAsync((_, users) => users.Move(from, to), cancellationToken);
        }
    }

    public void Dispose() => _turns.Dispose();

    private ChatStatus StatusOf(ChatUser? user) =>
        user?.Epoch is null ? new(false, null, "", 0, limits.UserBytes) : new(true, user.Epoch, user.Cursor, user.Bytes, limits.UserBytes);

    /// <summary>Runs a transaction that deletes messages, once their answers are forgotten. That is in other stores, and cannot be part of it.</summary>
    /// <param name="attempt">Gets a test for the messages that it would delete. If that fails, it must change nothing, and is run again.</param>
    private async Task<T> DeleteAsync<T>(string owner, Func<Func<IEnumerable<MessageLinks>, bool>, Task<T>> attempt, CancellationToken cancellationToken)
    {
        HashSet<string> forgotten = [];
        while (true)
        {
            HashSet<string> left = [];
            var result = await attempt(messages => (left = [.. messages.SelectMany(message => message.Answers).Except(forgotten)]).Count == 0);
            if (left.Count == 0)
                return result;
            await forget(owner, left, cancellationToken);
            forgotten.UnionWith(left);
        }
    }

    /// <param name="otherwise">The result while the user does not sync.</param>
    private Task<T> WithUserAsync<T>(
        string owner, T otherwise, Func<ChatUsers, ChatUser, ChatRows, T> work, CancellationToken cancellationToken, bool writes = true) => RunAsync(
        (sql, users) => users.Lock(owner, user => user?.Epoch is null ? otherwise : work(users, user, new(sql, owner))), cancellationToken, writes);

    private async Task<T> RunAsync<T>(Func<Sql, ChatUsers, T> run, CancellationToken cancellationToken, bool writes = true)
    {
        if (!await _turns.WaitAsync(TurnTimeout, cancellationToken))
            throw new StateStoreException("The store of chats is too busy.");
        try
        {
            T Run(Sql sql) => run(sql, new(sql, limits));
            return await (writes ? database.WriteAsync(Run, cancellationToken) : database.ReadAsync(Run, cancellationToken));
        }
        finally
        {
            _turns.Release();
        }
    }
}
