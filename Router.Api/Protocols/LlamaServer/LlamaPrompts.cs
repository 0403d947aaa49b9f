using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Inference.Tokenizer;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>
/// A <c>prompt</c> of <c>/completion</c>: a text, an array of tokens and texts that follow each other, or an array of several prompts. Clients write the model's markup
/// into it themselves, so control tokens are read as such.
/// </summary>
internal static class LlamaPrompts
{
    private const int MaxPrompts = 64, MaxParts = 131_072;

    public static IReadOnlyList<int[]> Read(in JsonFields body, ModelTokenizer tokenizer)
    {
        if (!body.TryGet("prompt", out var prompt))
            throw ApiErrors.Missing("prompt");
        var isList = prompt.ValueKind == JsonValueKind.Array && prompt.GetArrayLength() > 0
            && prompt.EnumerateArray().All(part => part.ValueKind != JsonValueKind.Number);
        return isList
            ? [.. body.Array("prompt", MaxPrompts)!.Value.EnumerateArray().Select((one, i) => ReadOne(one, $"prompt[{i}]", tokenizer))]
            : [ReadOne(prompt, "prompt", tokenizer)];
    }

    private static int[] ReadOne(JsonElement prompt, string path, ModelTokenizer tokenizer)
    {
        if (prompt.ValueKind == JsonValueKind.Object)
            return Encode(JsonFields.Of(prompt, path).RequiredText("prompt_string"), true);
        if (prompt.ValueKind != JsonValueKind.Array)
            return Encode(JsonFields.TextOf(prompt, path), true);
        if (prompt.GetArrayLength() > MaxParts)
            throw ApiErrors.Invalid(path, $"Invalid '{path}': array too long. Expected at most {MaxParts} tokens and texts.", "array_above_max_length");
        var tokens = new List<int>();
        foreach (var (i, part) in prompt.EnumerateArray().Index())
            if (part.ValueKind == JsonValueKind.String)
                tokens.AddRange(Encode(JsonFields.TextOf(part, $"{path}[{i}]"), i == 0));
            else
                tokens.Add(TokenIds.ReadOne(part, path, i, tokenizer.VocabularySize));
        return [.. tokens];

        int[] Encode(string text, bool isFirst) => tokenizer.Encode(text, addSpecial: isFirst, parseSpecial: true);
    }
}
