using System.Data.Common;
using Mesh.Contracts.Requests;

namespace Mesh.Features.Documents.Files;

/// <summary>A row of <c>files</c>. Times are ticks.</summary>
/// <param name="Expires"><see cref="long.MaxValue"/>: never.</param>
public sealed record StoredFile(
    string Id, string Owner, string Name, string Purpose, string Content, string Hash, long Bytes, long Created, long Expires)
{
    public const int MaxName = 512;

    public static ApiException NotFound(string id) =>
        ApiErrors.NotFound($"You have no file with the id '{Shown(id)}'.", "file_id", "file_not_found");

    /// <summary>An id of a request, for a message.</summary>
    public static string Shown(string id) => id.Length <= 64 ? id : $"{id[..64]}...";

    public static string CheckName(string? name, string parameter) => name is { Length: > 0 and <= MaxName } && !name.Any(char.IsControl) ? name
        : throw ApiErrors.Invalid(parameter, $"Invalid '{parameter}': a file's name needs 1 to {MaxName} characters, and no control characters.");

    internal static StoredFile Read(DbDataReader row) => new(
        row.GetString(0), row.GetString(1), row.GetString(2), row.GetString(3), row.GetString(4), row.GetString(5),
        row.GetInt64(6), row.GetInt64(7), row.GetInt64(8));
}
