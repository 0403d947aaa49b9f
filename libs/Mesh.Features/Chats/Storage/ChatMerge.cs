namespace Mesh.Features.Chats.Storage;

/// <summary>Merges the writes of one request into a user's chats, as one change. Repeating a write changes nothing.</summary>
/// <param name="room">See <see cref="ChatUsers.RoomOf"/>.</param>
public sealed class ChatMerge(ChatRows rows, long change, (long Bytes, string Refusal) room, ChatLimits limits)
{
    private (long Chats, long Rows)? _count;

    public bool HasChanged { get; private set; }

    /// <returns>Null, or why there is no room.</returns>
    public string? Apply(ChatWrite write)
    {
        var stored = rows.Find([write.Id]).SingleOrDefault();
        return IsPast(stored, write.Life) ? null : write.IsDeleted ? Delete(write, stored) : Add(write, stored);
    }

    /// <summary>The messages that a write would delete.</summary>
    public static List<MessageLinks> DeletedBy(ChatWrite write, ChatRows rows) =>
        write.IsDeleted && !IsPast(rows.Find([write.Id]).SingleOrDefault(), write.Life) ? rows.FindDeleted(write) : [];

    /// <summary>Whether that life of the chat was deleted.</summary>
    public static bool IsPast(StoredChat? stored, long life) => stored is not null && (stored.Life > life || (stored.Deleted && stored.Life == life));

    /// <summary>Questions that the deleting browser could not know stay with their answers, as the chat's next life.</summary>
    private string? Delete(ChatWrite write, StoredChat? stored)
    {
        var mark = new StoredChat(write.Id, write.Life, Deleted: true, change, ChatLimits.RowBytes, "", 0, 0, null);
        var left = rows.DeleteMessages(write.Id, write.Seen, rows.FindDeleted(write).Select(message => message.Key));
        var next = left > 0 && stored is not null ? stored with { Life = write.Life + 1, Change = change, Bytes = left + ChatLimits.RowBytes } : mark;
        if (RefusalOf(stored, next) is { } refusal)
            return refusal;
        Put(stored, next);
        return null;
    }

    private string? Add(ChatWrite write, StoredChat? stored)
    {
        var before = stored is { Deleted: false } ? stored
            : new(write.Id, write.Life, Deleted: false, change, ChatLimits.RowBytes, write.Title, write.Renamed, write.At, write.Leaf);
        var offered = write.Messages.OrderByDescending(message => message.IsWhole).DistinctBy(message => message.Key).ToList();
        var known = stored is { Deleted: false } ? rows.FindMessages(write.Id, offered.Select(message => message.Key)) : [];
        var news = offered.FindAll(message => !known.TryGetValue(message.Key, out var old) || (message.IsWhole && !old.IsWhole));
        var next = before with
        {
            Life = write.Life,
            Bytes = before.Bytes + news.Sum(message => message.Bytes + ChatLimits.RowBytes - known.GetValueOrDefault(message.Key).Bytes),
        };
        if (write.Renamed > next.Renamed)
            next = next with { Title = write.Title, Renamed = write.Renamed };
        if (write.At > next.At)
            next = next with { At = write.At, Leaf = write.Leaf };
        // A chat without messages could not be opened.
        if (news.Count == 0 && (next == stored || stored is not { Deleted: false }))
            return null;
        if (RefusalOf(stored, next) is { } refusal)
            return refusal;
        rows.PutMessages(write.Id, news, change);
        Put(stored, next with { Change = change });
        return null;
    }

    private string? RefusalOf(StoredChat? stored, StoredChat next)
    {
        var growth = next.Bytes - (stored?.Bytes ?? 0);
        if (growth > 0 && growth > room.Bytes)
            return room.Refusal;
        if (growth > 0 && next.Bytes > limits.ChatBytes)
            return $"A chat on the mesh may have {limits.ChatBytes >> 20:N0} MiB of text. Start a new one.";
        if (stored is null && (_count ??= rows.Count()).Rows >= limits.Rows)
            return $"The mesh remembers {limits.Rows:N0} of your chats, deleted ones included. Turn sync off and on again to forget those.";
        return stored is not { Deleted: false } && !next.Deleted && (_count ??= rows.Count()).Chats >= limits.Chats
            ? $"The mesh keeps {limits.Chats:N0} of your chats. Delete some to make room." : null;
    }

    private void Put(StoredChat? stored, StoredChat next)
    {
        rows.Put(next);
        room.Bytes -= next.Bytes - (stored?.Bytes ?? 0);
        if (_count is var (chats, all))
            _count = (chats + (next.Deleted ? 0 : 1) - (stored is { Deleted: false } ? 1 : 0), all + (stored is null ? 1 : 0));
        HasChanged = true;
    }
}
