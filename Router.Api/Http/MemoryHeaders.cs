using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Router.Api.Http;

internal static class MemoryHeaders
{
    /// <summary>In a request it turns memories off. In the response to a correction it has the new memory's id.</summary>
    public const string Memory = "x-mesh-memory";

    /// <summary>In the response to a first correction, the embedding model to pull if the mesh has none.</summary>
    public const string SuggestedEmbedder = "x-mesh-suggested-embedder";

    /// <summary>The field of a response's <c>mesh</c> that lists the memories it used.</summary>
    public const string Note = "memories";

    /// <summary>The field of a response's <c>mesh</c> that is true if the model did not get a matching memory.</summary>
    public const string LeftOutNote = "memories_left_out";

    /// <exception cref="ApiException">The header is neither on nor off.</exception>
    public static bool TurnOff(HttpRequest request) => request.Headers.GetCommaSeparatedValues(Memory).Aggregate(false, (isOff, value) => value.ToLowerInvariant() switch
    {
        "off" => true,
        "on" => isOff,
        _ => throw ApiErrors.Invalid(Memory, $"Invalid '{Memory}': expected 'on' or 'off'."),
    });

    /// <param name="note">The JSON of <see cref="Note"/>.</param>
    public static void NameUsed(IHeaderDictionary headers, byte[] note) =>
        headers["x-mesh-memories"] = string.Join(',', JsonElement.Parse(note).EnumerateArray().Select(memory => memory.GetProperty("id").GetString()));
}
