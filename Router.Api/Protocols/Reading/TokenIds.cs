using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;

namespace Router.Api.Protocols.Reading;

/// <summary>Reads arrays of token ids.</summary>
internal static class TokenIds
{
    public const int Max = 1 << 20;

    public static int[] Read(JsonElement array, string path, int vocabularySize) =>
        [.. Ids(array, path).Select((id, i) => id >= 0 && id < vocabularySize ? id : throw ApiErrors.UnknownToken(path, i, vocabularySize))];

    /// <summary>As a text whose ids are checked once its model is known.</summary>
    public static RawText ReadText(JsonElement array, string path) => new(path, [.. Ids(array, path).Select(id => ((string?)null, id))]);

    /// <summary>-1 for what is no integer.</summary>
    public static int IdOf(JsonElement element) => element.ValueKind == JsonValueKind.Number && element.TryGetInt32(out var id) ? id : -1;

    private static IEnumerable<int> Ids(JsonElement array, string path) => array.GetArrayLength() <= Max
        ? array.EnumerateArray().Select(IdOf)
        : throw ApiErrors.Invalid(path, $"Invalid '{path}': array too long. Expected at most {Max} tokens.", "array_above_max_length");
}
