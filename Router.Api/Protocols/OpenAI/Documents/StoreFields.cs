using System.ComponentModel;
using System.Text.Json;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Documents.Search;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Store;
using Router.Api.Http;

namespace Router.Api.Protocols.OpenAI.Documents;

public sealed record VectorStoreRequest(
    string? Name = null, string? Description = null, Dictionary<string, string>? Metadata = null, StoreExpiry? ExpiresAfter = null,
    string[]? FileIds = null, Chunking? ChunkingStrategy = null);

public sealed record StoreFileRequest(string FileId, JsonElement? Attributes = null, Chunking? ChunkingStrategy = null);

public sealed record FileBatchRequest(
    string[]? FileIds = null, StoreFileRequest[]? Files = null, JsonElement? Attributes = null, Chunking? ChunkingStrategy = null);

public sealed record AttributesRequest(JsonElement Attributes);

public sealed record StoreSearchRequest(
    [property: Description("A text, or a list of texts.")] JsonElement Query, int? MaxNumResults = null, JsonElement? Filters = null,
    JsonElement? RankingOptions = null);

public sealed record SharingRequest(bool Everybody = false, [property: Description("Names or ids.")] string[]? Users = null);

/// <summary>Reads the fields of vector stores and their files. The records above describe them.</summary>
internal static class StoreFields
{
    private const int MaxFiles = 2000, MaxPairs = 16, MaxKey = 64, MaxValue = 512, MaxId = 256;

    public static Page ReadPage(HttpRequest request, int usual = 20, int most = 100)
    {
        var query = request.Query;
        var limit = ListQuery.Number("limit", query["limit"], most) ?? usual;
        return new(limit > 0 ? limit : throw ListQuery.Invalid("limit", "0", $"a whole number from 1 to {most}"),
            ListQuery.OneOf("order", query["order"], ["asc", "desc"]) == "asc", Cursor("after"), Cursor("before"));

        string? Cursor(string name) => $"{query[name]}" is { Length: > 0 } id ? id : null;
    }

    /// <summary>A field that is absent keeps its value, and <c>null</c> clears it.</summary>
    public static Func<CollectionSettings, CollectionSettings> ReadSettings(JsonFields body)
    {
        var given = body.PropertyNames(64);
        var (name, description, metadata) = (body.Text("name", 256), body.Text("description", MaxValue), ReadPairs(body, "metadata"));
        var expiry = body.Object("expires_after");
        expiry?.Name("anchor", "last_active_at");
        int? days = expiry is null ? null : (int?)expiry.Value.Integer("days", 1, 365) ?? throw ApiErrors.Missing("expires_after.days");
        return old => new(name ?? old.Name, given.Contains("description") ? description : old.Description,
            given.Contains("metadata") ? metadata : old.Metadata, given.Contains("expires_after") ? days : old.IdleDays);
    }

    public static Addition ReadFile(JsonFields body) =>
        new(body.RequiredText("file_id", MaxId), ReadPairs(body, "attributes"), ReadMaxTokens(body));

    public static List<Addition> ReadFiles(JsonFields body)
    {
        var (attributes, maxTokens) = (ReadPairs(body, "attributes"), ReadMaxTokens(body));
        return
        [
            .. ReadTexts(body, "file_ids", MaxFiles).Select(id => new Addition(id, attributes, maxTokens)),
            .. body.Array("files", MaxFiles)?.EnumerateArray().Select((file, i) => ReadFile(JsonFields.Of(file, $"files[{i}]"))) ?? [],
        ];
    }

    public static string[] ReadTexts(JsonFields body, string name, int most) =>
        [.. body.Array(name, most)?.EnumerateArray().Select((text, i) => JsonFields.TextOf(text, $"{body.Path(name)}[{i}]")) ?? []];

    /// <returns>A JSON object.</returns>
    public static string ReadPairs(JsonFields body, string name)
    {
        var pairs = new Dictionary<string, object>();
        if (body.Object(name) is { } given && given.PropertyNames(MaxPairs).Count > 0)
            foreach (var (key, value) in given.Fields())
                pairs[key] = AttributeFilter.ValueOf(value, given.Path(StoredFile.Shown(key))) is var read and not string { Length: > MaxValue }
                    && key.Length <= MaxKey ? read
                    : throw ApiErrors.Invalid(
                        body.Path(name), $"Invalid '{body.Path(name)}': a key can have {MaxKey} characters, and a value {MaxValue}.");
        return JsonSerializer.Serialize(pairs, Database.Json);
    }

    private static int ReadMaxTokens(JsonFields body)
    {
        if (body.Object("chunking_strategy") is not { } strategy || strategy.Name("type", "auto", "static") != "static")
            return Passages.DefaultTokens;
        var sizes = strategy.Object("static") ?? throw ApiErrors.Missing(strategy.Path("static"));
        // Passages end with paragraphs and sentences, so they need none.
        if (sizes.Integer("chunk_overlap_tokens", 0, 2048) > 0)
            sizes.Ignore("chunk_overlap_tokens");
        return (int?)sizes.Integer("max_chunk_size_tokens", 100, 4096) ?? Passages.DefaultTokens;
    }
}
