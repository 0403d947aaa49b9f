using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Features.Chats.Storage;

/// <summary>What the store takes. A row counts with <see cref="RowBytes"/> more than its content.</summary>
/// <param name="Rows">A user's chats and marks of deleted ones together. So a stored chat can always become a mark.</param>
public sealed record ChatLimits(
    long UserBytes = 1L << 30, long StoreBytes = 16L << 30, long ChatBytes = 32 << 20, int Chats = 10_000, int Rows = 50_000, int Stamps = 4096)
{
    public const int RowBytes = 256;

    /// <summary>Images are deleted a few at a time, so this bounds their number.</summary>
    public const int MinImageBytes = 32 << 10;
}

public sealed record ChatStatus(
    [property: Description("Whether the user has turned sync on.")] bool Sync,
    [property: Description("New each time that sync is turned on.")] string? Epoch,
    [property: Description("Names the user's last change. Empty while sync is off.")] string Cursor,
    long Bytes, long MaxBytes);

/// <param name="Json">An object.</param>
/// <param name="IsWhole">False for an answer that has not ended.</param>
public sealed record NewMessage(string Key, bool IsWhole, string Json, int Bytes);

/// <summary>What a browser has done to a chat.</summary>
/// <param name="Life">Rises when a deleted chat is brought back. A write to an earlier life changes nothing.</param>
public sealed record ChatWrite(string Id, long Life = 0)
{
    public string Title { get; init; } = "";
    public long Renamed { get; init; }
    public long At { get; init; }
    public string? Leaf { get; init; }
    public IReadOnlyList<NewMessage> Messages { get; init; } = [];
    public bool IsDeleted { get; init; }

    /// <summary>A deletion spares the messages that came after this change, except for <see cref="Keys"/>.</summary>
    public long Seen { get; init; } = long.MaxValue;

    public IReadOnlyList<string> Keys { get; init; } = [];
}

public sealed record StoredChat(
    string Id,
    [property: Description("Rises when a deleted chat is brought back.")] long Life,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Deleted,
    [property: Description("The number of its last change.")] long Change,
    [property: JsonIgnore] long Bytes,
    string Title, long Renamed, long At, string? Leaf)
{
    [Description("Those that changed after the given cursor or number. Left out if they were not read.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<JsonElement>? Messages { get; init; }
}

/// <summary>Nothing of this chat's write was stored.</summary>
public sealed record ChatRefusal(string Id, string Message);

public sealed record ChatChanges(
    ChatStatus Status,
    [property: Description("Nothing was stored, because sync is off, or the epoch or the cursor is unknown, as after a restore.")] bool Reset,
    [property: Description("Those that changed after the cursor, and those that were sent.")] IReadOnlyList<StoredChat> Chats,
    [property: Description("The chats for which there is no room.")] IReadOnlyList<ChatRefusal> Refused);
