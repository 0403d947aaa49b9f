using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features;

namespace Router.Api.Http;

internal static class MemoryHeaders
{
    /// <summary>In a request it turns memories off. In the response to a correction it has the new memory's id.</summary>
    public const string Memory = "x-mesh-memory";

    /// <summary>In the response to a first correction, the embedding model to pull if the mesh has none.</summary>
    public const string SuggestedEmbedder = "x-mesh-suggested-embedder";

    /// <exception cref="ApiException">The header is neither on nor off.</exception>
    public static bool TurnOff(HttpRequest request) => request.Headers.GetCommaSeparatedValues(Memory).Aggregate(false, (isOff, value) => value.ToLowerInvariant() switch
    {
        "off" => true,
        "on" => isOff,
        _ => throw ApiErrors.Invalid(Memory, $"Invalid '{Memory}': expected 'on' or 'off'."),
    });

    /// <param name="note">The JSON of <see cref="MemoryNotes.Used"/>.</param>
    public static void NameUsed(IHeaderDictionary headers, byte[] note) =>
        headers["x-mesh-memories"] = string.Join(',', JsonElement.Parse(note).EnumerateArray().Select(memory => memory.GetProperty("id").GetString()));
}
