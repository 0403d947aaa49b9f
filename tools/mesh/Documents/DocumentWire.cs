using System.Text.Json.Serialization;

namespace Mesh.Tool.Documents;

/// <summary>A vector store.</summary>
internal sealed record Collection(string Id, string Name, FileCounts FileCounts, CollectionDetails Mesh);

internal sealed record FileCounts(int InProgress, int Completed, int Failed, int Total);

internal sealed record CollectionDetails(
    bool Own, string Owner, bool Everybody, string[] Users, long Passages, long Embedded, string? Embedder = null);

internal sealed record CollectionFile(string Id, string Status, FileDetails Mesh, FileError? LastError = null);

internal sealed record FileDetails(string Filename, string Sha256, long Bytes, int Passages, string? Warning = null);

internal sealed record FileError(string Message);

internal sealed record Sharing(bool Everybody, string[] Users);

internal sealed record SearchResult(string Filename, ResultText[] Content, Place Mesh);

internal sealed record ResultText(string Text);

internal sealed record Place(int? Page = null, string? Heading = null)
{
    public string In(string file) => $"{file}{(Page > 0 ? $", page {Page}" : "")}{(Heading is [_, ..] ? $": {Heading}" : "")}";
}

internal sealed record Listing<T>(T[] Data, bool HasMore = false, string? LastId = null);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(Listing<Collection>))]
[JsonSerializable(typeof(Listing<CollectionFile>))]
[JsonSerializable(typeof(Listing<SearchResult>))]
[JsonSerializable(typeof(Sharing))]
[JsonSerializable(typeof(List<LocalFolder>))]
[JsonSerializable(typeof(List<SyncReport>))]
internal sealed partial class DocumentWire : JsonSerializerContext;
