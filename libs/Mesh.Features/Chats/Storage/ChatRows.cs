using System.Text.Json;
using Mesh.Store;

namespace Mesh.Features.Chats.Storage;

/// <summary>One user's chats, messages and images. Use it within <see cref="ChatUsers.Lock"/>.</summary>
public sealed class ChatRows(Sql sql, string owner)
{
    private const int PageBytes = 2 << 20, RowsPerCommand = 100, MessagesPerDeletion = 2000;

    public List<StoredChat> Find(IEnumerable<string> ids) => [.. ids.Distinct().Chunk(500).SelectMany(some => Select($"id IN ({some})"))];

    /// <summary>With the marks of deleted ones. The newest is first.</summary>
    public List<StoredChat> ChangedAfter(long change) => Select($"change > {change} ORDER BY at DESC");

    public (long Chats, long Rows) Count() => sql.Query(
        $"SELECT COUNT(CASE WHEN NOT deleted THEN 1 END), COUNT(*) FROM chats WHERE owner = {owner}", row => (row.GetInt64(0), row.GetInt64(1))).Single();

    /// <summary>Reads chats with their messages after a change, until they fill a page. The first one is always read.</summary>
    public IEnumerable<StoredChat> ReadPage(IEnumerable<(StoredChat Chat, long After)> wanted)
    {
        var bytes = 0L;
        foreach (var (chat, after) in wanted.TakeWhile(_ => bytes < PageBytes))
        {
            var bodies = sql.Query(
                $"SELECT body FROM chat_messages WHERE owner = {owner} AND chat = {chat.Id} AND change > {after} ORDER BY added, id",
                row => row.GetString(0));
            bytes += bodies.Sum(body => body.Length);
            yield return chat with { Messages = bodies.ConvertAll(body => JsonElement.Parse(body)) };
        }
    }

    public void Put(StoredChat chat) => sql.Run($"""
        INSERT INTO chats VALUES (
            {owner}, {chat.Id}, {chat.Life}, {chat.Deleted}, {chat.Change}, {chat.Bytes}, {chat.Title}, {chat.Renamed}, {chat.At}, {chat.Leaf})
        ON CONFLICT (owner, id) DO UPDATE SET life = excluded.life, deleted = excluded.deleted, change = excluded.change, bytes = excluded.bytes,
            title = excluded.title, renamed = excluded.renamed, at = excluded.at, leaf = excluded.leaf
        """);

    /// <summary>By key.</summary>
    public Dictionary<string, (bool IsWhole, long Bytes)> FindMessages(string chat, IEnumerable<string> keys) => keys.Chunk(500)
        .SelectMany(some => sql.Query(
            $"SELECT id, whole, bytes FROM chat_messages WHERE owner = {owner} AND chat = {chat} AND id IN ({some})",
            row => (row.GetString(0), (row.GetBoolean(1), row.GetInt64(2)))))
        .ToDictionary();

    public void PutMessages(string chat, IEnumerable<NewMessage> messages, long change)
    {
        foreach (var some in messages.Chunk(RowsPerCommand))
            sql.Run($"""
                INSERT INTO chat_messages VALUES {some.Select(RowOf)}
                ON CONFLICT (owner, chat, id) DO UPDATE SET whole = excluded.whole, change = excluded.change, bytes = excluded.bytes, body = excluded.body
                """);

        FormattableString RowOf(NewMessage one) =>
            $"({owner}, {chat}, {one.Key}, {one.IsWhole}, {change}, {change}, {one.Bytes + ChatLimits.RowBytes}, {one.Json})";
    }

    /// <summary>The messages that a deletion takes. An answer goes with its question, also if the deleting browser could not know it.</summary>
    public List<MessageLinks> FindDeleted(ChatWrite deletion)
    {
        var (all, named) = (SelectLinks($"chat = {deletion.Id}"), deletion.Keys.ToHashSet());
        var later = all.ToLookup(message => message.Follows);
        var deleted = all.FindAll(message => message.Added <= deletion.Seen || named.Contains(message.Key) || named.Contains(message.Follows ?? ""));
        var keys = deleted.Select(message => message.Key).ToHashSet();
        for (var i = 0; i < deleted.Count; i++)
            deleted.AddRange(later[deleted[i].Key].Where(answer => keys.Add(answer.Key)));
        return deleted;
    }

    /// <summary>The messages that <see cref="DeleteSome()"/> takes next.</summary>
    public List<MessageLinks> FindNextDeleted() => SelectLinks($"1 = 1 ORDER BY chat, id LIMIT {MessagesPerDeletion}");

    /// <param name="addedUpTo">While messages stay, so do the images that came after this change.</param>
    /// <returns>The bytes of the messages that stay.</returns>
    public long DeleteMessages(string chat, long addedUpTo, IEnumerable<string> keys)
    {
        foreach (var some in keys.Chunk(500))
            sql.Run($"DELETE FROM chat_messages WHERE owner = {owner} AND chat = {chat} AND id IN ({some})");
        var left = sql.Number($"SELECT CAST(SUM(bytes) AS BIGINT) FROM chat_messages WHERE owner = {owner} AND chat = {chat}");
        sql.Run($"DELETE FROM chat_images WHERE owner = {owner} AND chat = {chat} AND added <= {(left > 0 ? addedUpTo : long.MaxValue)}");
        return left;
    }

    public List<(string Chat, string Id)> ListImages() =>
        sql.Query($"SELECT chat, id FROM chat_images WHERE owner = {owner}", row => (row.GetString(0), row.GetString(1)));

    public bool HasImage(string chat, string id) => sql.Number($"SELECT COUNT(*) FROM chat_images WHERE owner = {owner} AND chat = {chat} AND id = {id}") > 0;

    public byte[]? ReadImage(string id) =>
        sql.Query($"SELECT body FROM chat_images WHERE owner = {owner} AND id = {id} LIMIT 1", row => row.GetFieldValue<byte[]>(0)).SingleOrDefault();

    public void AddImage(string chat, string id, byte[] body, long change) =>
        sql.Run($"INSERT INTO chat_images VALUES ({owner}, {chat}, {id}, {change}, {Math.Max(body.Length, ChatLimits.MinImageBytes)}, {body})");

    /// <summary>Deletes a part, so that no transaction takes long.</summary>
    /// <returns>False: nothing was left.</returns>
    public bool DeleteSome() => DeleteSome($"chat_messages", $"chat, id", MessagesPerDeletion) || DeleteSome($"chat_images", $"chat, id", 8)
        || DeleteSome($"chats", $"id", 10_000);

    /// <summary>Gives all rows to another user, as one change there. Where both have a chat, it gets the messages of both.</summary>
    public void MoveTo(string to, long change)
    {
        var target = new ChatRows(sql, to);
        var both = Select($"id IN (SELECT id FROM chats WHERE owner = {to})").Join(
            target.Select($"id IN (SELECT id FROM chats WHERE owner = {owner})"), own => own.Id, other => other.Id, (own, other) => (own, other)).ToList();
        sql.Run($"""
            DELETE FROM chat_messages WHERE owner = {to} AND NOT whole AND (chat, id) IN (SELECT chat, id FROM chat_messages WHERE owner = {owner});
            DELETE FROM chat_messages WHERE owner = {owner} AND (chat, id) IN (SELECT chat, id FROM chat_messages WHERE owner = {to});
            DELETE FROM chat_images WHERE owner = {owner} AND (chat, id) IN (SELECT chat, id FROM chat_images WHERE owner = {to});
            DELETE FROM chats WHERE owner = {owner} AND id IN (SELECT id FROM chats WHERE owner = {to});
            UPDATE chat_messages SET owner = {to}, added = {change}, change = {change} WHERE owner = {owner};
            UPDATE chat_images SET owner = {to}, added = {change} WHERE owner = {owner};
            UPDATE chats SET owner = {to}, change = {change} WHERE owner = {owner}
            """);
        foreach (var (own, other) in both.Where(pair => !pair.own.Deleted))
            target.Put((other.Deleted ? own : other) with
            {
                Life = Math.Max(own.Life, other.Life + (other.Deleted ? 1 : 0)),
                Change = change,
                Bytes = ChatLimits.RowBytes + sql.Number($"SELECT CAST(SUM(bytes) AS BIGINT) FROM chat_messages WHERE owner = {to} AND chat = {own.Id}"),
            });
    }

    private bool DeleteSome(FormattableString table, FormattableString key, int count) => sql.Query(
        $"DELETE FROM {table} WHERE owner = {owner} AND ({key}) IN (SELECT {key} FROM {table} WHERE owner = {owner} ORDER BY {key} LIMIT {count}) RETURNING 1",
        _ => 0).Count > 0;

    private List<MessageLinks> SelectLinks(FormattableString where) => sql.Query(
        $"SELECT id, added, body FROM chat_messages WHERE owner = {owner} AND {where}",
        row => MessageLinks.Read(row.GetString(0), row.GetInt64(1), row.GetString(2)));

    private List<StoredChat> Select(FormattableString where) => sql.Query(
        $"SELECT id, life, deleted, change, bytes, title, renamed, at, leaf FROM chats WHERE owner = {owner} AND {where}",
        row => new StoredChat(
            row.GetString(0), row.GetInt64(1), row.GetBoolean(2), row.GetInt64(3), row.GetInt64(4), row.GetString(5), row.GetInt64(6), row.GetInt64(7),
            row.IsDBNull(8) ? null : row.GetString(8)));
}
