using System.Globalization;
using System.Security.Cryptography;
using Mesh.Store;

namespace Mesh.Features.Chats.Storage;

/// <param name="Epoch">Null while the user's rows are being deleted.</param>
/// <param name="Stamp">Random. After a restore the numbers of changes repeat, and their stamps do not.</param>
public sealed record ChatUser(string Owner, string? Epoch, long Change, string Stamp, long Bytes)
{
    public string Cursor => Epoch is null ? "" : $"{Change}-{Stamp}";
}

/// <summary>The users who sync, and the numbers of their changes.</summary>
public sealed class ChatUsers(Sql sql, ChatLimits limits)
{
    public List<ChatUser> Read(IEnumerable<string> owners) => [.. owners.Chunk(500).SelectMany(some => Select($"owner IN ({some})"))];

    public List<string> ListOwners() => sql.Query($"SELECT owner FROM chat_users", row => row.GetString(0));

    /// <summary>
    /// One transaction at a time has a user, so changes commit in the order of their numbers, and a cursor passes over none.
    /// SQLite has only one transaction at a time.
    /// </summary>
    public T Lock<T>(string owner, Func<ChatUser?, T> work)
    {
        var result = default(T)!;
        sql.InTransaction(() => result = work((!sql.IsSqlite ? Select($"owner = {owner} FOR UPDATE") : Select($"owner = {owner}")).SingleOrDefault()));
        return result;
    }

    /// <summary>Does nothing to a user who is there.</summary>
    public void Add(string owner) => sql.InTransaction(() =>
    {
        var stamp = NewStamp();
        if (sql.Query($"INSERT INTO chat_users VALUES ({owner}, {NewStamp()}, 0, {stamp}, 0) ON CONFLICT DO NOTHING RETURNING 1", _ => 0) is [_])
            sql.Run($"INSERT INTO chat_stamps VALUES ({owner}, 0, {stamp})");
    });

    /// <summary>Gives all chats of one user to another. Two moves lock in the same order.</summary>
    /// <returns>False: one of them does not sync.</returns>
    public bool Move(string from, string to)
    {
        string[] owners = [.. new[] { from, to }.Order(StringComparer.Ordinal)];
        return Lock(owners[0], first => Lock(owners[1], second =>
        {
            if (first?.Epoch is null || second?.Epoch is null)
                return false;
            var target = first.Owner == to ? first : second;
            new ChatRows(sql, from).MoveTo(to, target.Change + 1);
            Advance(target);
            Remove(from);
            return true;
        }));
    }

    public void TurnOff(string owner) => sql.Run($"UPDATE chat_users SET epoch = NULL WHERE owner = {owner}");

    public void Remove(string owner) => sql.Run($"DELETE FROM chat_stamps WHERE owner = {owner}; DELETE FROM chat_users WHERE owner = {owner}");

    /// <returns>Null: the cursor is not from this history, or is too old.</returns>
    public long? NumberOf(ChatUser user, string cursor) =>
        cursor.Split('-') is [var text, var stamp] && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && sql.Number($"SELECT COUNT(*) FROM chat_stamps WHERE owner = {user.Owner} AND change = {number} AND stamp = {stamp}") > 0 ? number : null;

    /// <summary>Ends a change, whose rows have the user's next number.</summary>
    public ChatUser Advance(ChatUser user)
    {
        var (owner, next) = (user.Owner, Recount(user) with { Change = user.Change + 1, Stamp = NewStamp() });
        sql.Run($"""
            UPDATE chat_users SET change = {next.Change}, stamp = {next.Stamp} WHERE owner = {owner};
            INSERT INTO chat_stamps VALUES ({owner}, {next.Change}, {next.Stamp});
            DELETE FROM chat_stamps WHERE owner = {owner} AND change <= {next.Change - limits.Stamps}
            """);
        return next;
    }

    public ChatUser Recount(ChatUser user) => user with
    {
        Bytes = sql.Number($"""
            UPDATE chat_users SET bytes = (SELECT COALESCE(SUM(bytes), 0) FROM chats WHERE owner = {user.Owner})
                + (SELECT COALESCE(SUM(bytes), 0) FROM chat_images WHERE owner = {user.Owner})
            WHERE owner = {user.Owner} RETURNING bytes
            """),
    };

    /// <summary>Users who write at the same moment may each take what is left of the whole store.</summary>
    /// <returns>The bytes that the user may add, and what to say of more.</returns>
    public (long Bytes, string Refusal) RoomOf(ChatUser user)
    {
        var (own, all) = (limits.UserBytes - user.Bytes, limits.StoreBytes - sql.Number($"SELECT CAST(SUM(bytes) AS BIGINT) FROM chat_users"));
        return own <= all ? (own, $"Your chats on the mesh may have {limits.UserBytes >> 20:N0} MiB. Delete some to make room.")
            : (all, $"The mesh's store of chats is full. All users together may have {limits.StoreBytes >> 20:N0} MiB.");
    }

    private static string NewStamp() => RandomNumberGenerator.GetHexString(16, lowercase: true);

    private List<ChatUser> Select(FormattableString where) => sql.Query(
        $"SELECT owner, epoch, change, stamp, bytes FROM chat_users WHERE {where}",
        row => new ChatUser(row.GetString(0), row.IsDBNull(1) ? null : row.GetString(1), row.GetInt64(2), row.GetString(3), row.GetInt64(4)));
}
