using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;

namespace Router.Api.Protocols.Reading;

/// <summary>Reads what OpenAI takes as a prompt or input: a string, an array of strings, an array of tokens, or an array of arrays of tokens.</summary>
internal static class TextInputs
{
    /// <param name="readsMarkup">See <see cref="RawText.ReadsMarkup"/>.</param>
    public static IReadOnlyList<RawText> Read(in JsonFields body, string name, int maximum, bool readsMarkup = false)
    {
        if (!body.TryGet(name, out var input))
            throw ApiErrors.Missing(name);
        if (input.ValueKind == JsonValueKind.String)
            return [Text(input, name)];
        if (input.ValueKind != JsonValueKind.Array)
            throw ApiErrors.WrongType(name, "a string, an array of strings, an array of tokens or an array of arrays of tokens", JsonFields.Kind(input));
        if (input.GetArrayLength() > 0 && input[0].ValueKind == JsonValueKind.Number)
            return [TokenIds.ReadText(input, name)];
        var all = body.Array(name, maximum, minimum: 1)!.Value;
        return all[0].ValueKind == JsonValueKind.Array
            ? [.. all.EnumerateArray().Select((one, i) => Tokens(one, $"{name}[{i}]"))]
            : [.. all.EnumerateArray().Select((one, i) => Text(one, $"{name}[{i}]"))];

        RawText Tokens(JsonElement tokens, string path) => tokens.ValueKind == JsonValueKind.Array
            ? TokenIds.ReadText(tokens, path)
            : throw ApiErrors.WrongType(path, "an array of tokens like the first", JsonFields.Kind(tokens));

        RawText Text(JsonElement text, string path) => RawText.Of(path, JsonFields.TextOf(text, path), readsMarkup);
    }
}
