using System.Data.Common;
using System.Text.Json;
using Mesh.Platform.Keys;

namespace Mesh.Features.Documents.Collections;

/// <summary>What an owner can set of a collection.</summary>
/// <param name="Metadata">A JSON object.</param>
/// <param name="IdleDays">It is deleted after so many days without a search. Null: never.</param>
public sealed record CollectionSettings(string Name = "", string? Description = null, string Metadata = "{}", int? IdleDays = null);

/// <summary>A row of <c>collections</c>. Times are ticks.</summary>
public sealed record Collection(
    string Id, string Owner, string OwnerName, CollectionSettings Settings, bool IsForEverybody, long Created, long Used, long Expires)
{
    internal const string Columns = "c.*, (SELECT name FROM user_sign_ins WHERE id = c.owner)";

    internal static Collection Read(DbDataReader row) => new(
        row.GetString(0), row.GetString(1),
        row[10] as string ?? (row.GetString(1) is var id && id == UserIds.Local ? UserIds.LocalName : Caller.NameOf(id)),
        new(row.GetString(2), row[3] as string, row.GetString(4), row.IsDBNull(8) ? null : row.GetInt32(8)),
        row.GetBoolean(5), row.GetInt64(6), row.GetInt64(7), row.GetInt64(9));
}

/// <summary>The states of a collection's file, as OpenAI names them.</summary>
public static class FileStatus
{
    public const string InProgress = "in_progress", Completed = "completed", Failed = "failed", Cancelled = "cancelled";

    public static readonly string[] All = [InProgress, Completed, Failed, Cancelled];
}

/// <summary>The sums of a collection's files that have one status.</summary>
/// <param name="Embedded">The passages that have a vector of the present embedder.</param>
public sealed record FileSums(string Status, long Files, long Bytes, long Passages, long Embedded, long FirstCreated);

/// <summary>A file in a collection.</summary>
/// <param name="Note">Why it has failed, or else what was left out.</param>
/// <param name="Bytes">Of its passages.</param>
public sealed record CollectionFile(
    string Collection, string FileId, string Name, JsonElement Attributes, int MaxTokens, long Created, string Status, string? ErrorCode,
    string? Note, int Passages, long Bytes, string Hash, long FileBytes)
{
    internal const string Select = """
        SELECT e.collection, e.file, e.name, e.attributes, e.max_tokens, e.created, e.status, e.error_code, e.note, e.passages, e.bytes, f.hash, f.bytes
        FROM collection_files e JOIN files f ON f.id = e.file
        """;

    internal static CollectionFile Read(DbDataReader row) => new(
        row.GetString(0), row.GetString(1), row.GetString(2), JsonElement.Parse(row.GetString(3)), row.GetInt32(4), row.GetInt64(5),
        row.GetString(6), row[7] as string, row[8] as string, row.GetInt32(9), row.GetInt64(10), row.GetString(11), row.GetInt64(12));
}

/// <summary>A file that is to be added to a collection.</summary>
/// <param name="Attributes">A JSON object.</param>
public sealed record Addition(string FileId, string Attributes, int MaxTokens);
