using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>
/// A <c>prompt</c> of <c>/completion</c>: a text, an array of tokens and texts that follow each other, or an array of several prompts. Clients write the model's markup
/// into it themselves, so control tokens are read as such.
/// </summary>
internal static class LlamaPrompts
{
    private const int MaxPrompts = 256, MaxParts = TokenIds.Max;

    public static IReadOnlyList<RawText> Read(in JsonFields body)
    {
        if (!body.TryGet("prompt", out var prompt))
            throw ApiErrors.Missing("prompt");
        var isList = prompt.ValueKind == JsonValueKind.Array && prompt.GetArrayLength() > 0
            && prompt.EnumerateArray().All(part => part.ValueKind != JsonValueKind.Number);
        return isList
            ? [.. body.Array("prompt", MaxPrompts)!.Value.EnumerateArray().Select((one, i) => ReadOne(one, $"prompt[{i}]"))]
            : [ReadOne(prompt, "prompt")];
    }

    public static RawText ReadOne(JsonElement prompt, string path)
    {
        if (prompt.ValueKind == JsonValueKind.Object)
            return RawText.Of(path, JsonFields.Of(prompt, path).RequiredText("prompt_string"), readsMarkup: true);
        if (prompt.ValueKind != JsonValueKind.Array)
            return RawText.Of(path, JsonFields.TextOf(prompt, path), readsMarkup: true);
        if (prompt.GetArrayLength() > MaxParts)
            throw ApiErrors.Invalid(path, $"Invalid '{path}': array too long. Expected at most {MaxParts} tokens and texts.", "array_above_max_length");
        var parts = prompt.EnumerateArray().Select((part, i) => (part.ValueKind == JsonValueKind.String ? JsonFields.TextOf(part, $"{path}[{i}]") : null, TokenIds.IdOf(part)));
        return new(path, [.. parts], ReadsMarkup: true);
    }
}
