using Mesh.Contracts.Experts;
using Mesh.Inference.Gguf;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Mesh.Inference.Loading;

/// <summary>Finds a model's <see cref="ModelDetails"/> in its header. They agree with what its loaded tokenizer says.</summary>
internal static class DetailsReader
{
    /// <summary>For each token of fill-in-the-middle, the keys that may name it, and else the texts by which llama.cpp finds it.</summary>
    private static readonly (string[] Keys, string[] Texts)[] InfillTokens =
    [
        (["fim_pre", "prefix"], [.. SpellingsOf("prefix"), "<｜fim▁begin｜>", "<PRE>", "▁<PRE>"]),
        (["fim_suf", "suffix"], [.. SpellingsOf("suffix"), "<｜fim▁hole｜>", "<SUF>", "▁<SUF>"]),
        (["fim_mid", "middle"], [.. SpellingsOf("middle"), "<｜fim▁end｜>", "<MID>", "▁<MID>"]),
    ];

    private static readonly Memo<(bool CallsTools, bool Reasons)> Probed = new();

    /// <param name="file">With its vocabulary.</param>
    public static bool Infills(GgufFile file) => Array.TrueForAll(InfillTokens, token =>
        token.Keys.Any(key => file.Number($"tokenizer.ggml.{key}_token_id") is not null)
        || (file.Strings("tokenizer.ggml.tokens") is GgufStrings tokens && token.Texts.Any(tokens.Has)));

    /// <param name="template">In place of the file's own.</param>
    public static ModelDetails Read(ModelHeader header, string? template)
    {
        var (file, facts) = (header.File, header.Facts);
        var chat = template ?? file.Text("tokenizer.chat_template");
        var feedForward = file.Number($"{facts.Architecture}.feed_forward_length") ?? 0;
        return new(facts.Layers, facts.Heads, facts.KvHeads, feedForward, file.Number("general.file_type"))
        {
            CallsTools = Probe(template ?? file.Text("tokenizer.chat_template.tool_use") ?? chat).CallsTools,
            Reasons = Probe(chat).Reasons,
            Infills = header.Infills,
        };
    }

    private static string[] SpellingsOf(string part) => [$"<|fim_{part}|>", $"<fim-{part}>", $"<fim_{part}>", $"<|code_{part}|>", $"<|{part}|>", $"<|plamo:fim_{part}|>"];

    private static (bool CallsTools, bool Reasons) Probe(string? source) => source is null ? default : Probed.Get(source, () =>
    {
        try
        {
            var template = ChatTemplate.Parse(source, bos: "", eos: "");
            return (template.Calls is not null, template.Thoughts is not null);
        }
        catch (TemplateException)
        {
            // A request for a conversation is told.
            return default;
        }
    });
}
