using System.ComponentModel;
using System.Text.Json;
using Mesh.Contracts.Documents;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;

namespace Router.Api.Protocols.OpenAI.Documents;

public interface IListed
{
    string Id { get; }
}

public sealed record ListView<T>(IReadOnlyList<T> Data, bool HasMore) where T : IListed
{
    public string Object => "list";

    public string? FirstId => Data is [var first, ..] ? first.Id : null;

    public string? LastId => Data is [.., var last] ? last.Id : null;
}

public sealed record DeletionView(string Id, string Object, bool Deleted = true);

public sealed record FileView(string Id, long Bytes, long CreatedAt, long? ExpiresAt, string Filename, string Purpose) : IListed
{
    public string Object => "file";

    public string Status => "processed";

    internal static FileView Of(StoredFile file) =>
        new(file.Id, file.Bytes, SecondsOf(file.Created)!.Value, SecondsOf(file.Expires), file.Name, file.Purpose);

    internal static long? SecondsOf(long ticks) => ticks == long.MaxValue ? null : new DateTimeOffset(ticks, TimeSpan.Zero).ToUnixTimeSeconds();
}

public sealed record FileCounts(long InProgress, long Completed, long Failed, long Cancelled)
{
    public long Total => InProgress + Completed + Failed + Cancelled;

    internal static FileCounts Of(List<FileSums> sums)
    {
        return new(Count(FileStatus.InProgress), Count(FileStatus.Completed), Count(FileStatus.Failed), Count(FileStatus.Cancelled));

        long Count(string status) => sums.Find(sum => sum.Status == status)?.Files ?? 0;
    }
}

public sealed record StoreExpiry(string Anchor, int Days);

public sealed record StoreDetails(
    bool Own, string Owner, bool Everybody,
    [property: Description("Those with whom it is shared. Only its owner is told.")] IReadOnlyList<string> Users,
    long Passages, [property: Description("The passages that have a vector of `embedder`.")] long Embedded, string? Embedder);

public sealed record VectorStoreView(
    string Id, long CreatedAt, string Name, string? Description, long UsageBytes, FileCounts FileCounts, StoreExpiry? ExpiresAfter, long? ExpiresAt,
    long LastActiveAt, JsonElement Metadata, StoreDetails Mesh) : IListed
{
    public string Object => "vector_store";

    public string Status => FileCounts.InProgress > 0 ? FileStatus.InProgress : FileStatus.Completed;
}

public sealed record FileError(string Code, string Message);

public sealed record ChunkSizes(int MaxChunkSizeTokens, int ChunkOverlapTokens);

public sealed record Chunking(string Type, ChunkSizes? Static);

public sealed record StoreFileDetails(string Filename, string Sha256, long Bytes, int Passages, string? Warning);

public sealed record VectorStoreFileView(
    string Id, string VectorStoreId, long CreatedAt, long UsageBytes, string Status, FileError? LastError, JsonElement Attributes,
    Chunking ChunkingStrategy, StoreFileDetails Mesh) : IListed
{
    public string Object => "vector_store.file";

    internal static VectorStoreFileView Of(CollectionFile file) => new(
        file.FileId, file.Collection, FileView.SecondsOf(file.Created)!.Value, file.Bytes, file.Status,
        file.ErrorCode is { } code ? new(code, file.Note!) : null, file.Attributes, new("static", new(file.MaxTokens, 0)),
        new(file.Name, file.Hash, file.FileBytes, file.Passages, file.ErrorCode is null ? file.Note : null));
}

public sealed record FileBatchView(string Id, string VectorStoreId, long CreatedAt, FileCounts FileCounts)
{
    public string Object => "vector_store.files_batch";

    public string Status =>
        FileCounts.InProgress > 0 ? FileStatus.InProgress : FileCounts.Cancelled > 0 ? FileStatus.Cancelled : FileStatus.Completed;
}

public sealed record PassageText(string Text)
{
    public string Type => "text";
}

public sealed record FileTextView(IReadOnlyList<PassageText> Data, bool HasMore = false, string? NextPage = null)
{
    public string Object => "vector_store.file_content.page";
}

public sealed record PassagePlace(int? Page, string? Heading);

public sealed record SearchResultView(
    string FileId, string Filename, double Score, JsonElement Attributes, PassageText[] Content, PassagePlace Mesh)
{
    internal static SearchResultView Of(FoundPassage found) =>
        new(found.FileId, found.FileName, found.Score, found.Attributes, [new(found.Passage.Text)],
        new(found.Passage.Page > 0 ? found.Passage.Page : null, found.Passage.Heading is "" ? null : found.Passage.Heading));
}

public sealed record SearchResultsView(
    IReadOnlyList<string> SearchQuery, IReadOnlyList<SearchResultView> Data, bool HasMore = false, string? NextPage = null)
{
    public string Object => "vector_store.search_results.page";
}
