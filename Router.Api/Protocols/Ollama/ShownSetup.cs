using Mesh.Pools;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Router.Api.Protocols.Ollama;

/// <summary>The template and the parameters of <c>/api/show</c>. Many clients search these two texts to learn what a model can do.</summary>
internal static class ShownSetup
{
    private const string Context = "num_ctx";
    private const int MaxStops = 16;

    private static readonly (string Capability, string Variable)[] Variables =
        [("tools", ".Tools"), ("tools", ".ToolCalls"), (Capabilities.Insert, ".Suffix"), (Capabilities.Thinking, ".Thinking")];

    /// <summary>The template in use. A comment before it names the variables that Ollama's template for such a model has.</summary>
    public static string Template(ModelLease model, List<string> capabilities)
    {
        if (model.Card?.EmbeddingsOnly == true)
            return "";
        var ofTag = model.Tag is { UsesTemplate: true } tag ? tag.Template : null;
        var template = ofTag ?? model.Tokenizer?.ChatTemplate ?? "";
        var missing = string.Join(' ', Variables
            .Where(one => capabilities.Contains(one.Capability) && !template.Contains(one.Variable, StringComparison.Ordinal))
            .Select(one => "{{ " + one.Variable + " }}"));
        var (open, close) = ofTag is null ? ("{#", "#}") : ("{{/*", "*/}}");
        return missing.Length == 0 ? template : $"{open} Supports {missing} {close}{template}";
    }

    /// <param name="context">The tokens that are served; null if unknown. Clients fill <c>num_ctx</c>, so it is never more.</param>
    public static string Parameters(ModelLease model, int? context)
    {
        var lines = Modelfile.Parameters(model.Tag, SamplingDefaults.OfModel(model)).Split('\n', StringSplitOptions.RemoveEmptyEntries).ToList();
        if (model is { Advice.PresencePenalty: > 0 and var penalty, Tag: not { Parameters.PresencePenalty: not null } })
            lines.Add(FormattableString.Invariant($"{"presence_penalty",-30} {penalty}"));
        if (context is > 0 and var served)
        {
            lines.RemoveAll(line => line.StartsWith($"{Context} ", StringComparison.Ordinal));
            lines.Add($"{Context,-30} {Math.Min(served, model.Tag?.Parameters.ContextLength ?? served)}");
        }
        if (model is { Tag: null, Tokenizer: not null, Card: not { EmbeddingsOnly: true } })
            lines.AddRange(StopsOf(model.Tokenizer).Select(stop => $"{"stop",-30} \"{Modelfile.Escaped(stop)}\""));
        return string.Join('\n', lines);
    }

    /// <summary>Only the tokens that end a turn. Clients send them back, and another end token may be ordinary text, as in HTML.</summary>
    private static IEnumerable<string> StopsOf(ITokenizer tokenizer) => (
        from token in tokenizer.EndTokens.Order()
        let text = tokenizer.DecodeWhole([token])
        where !string.IsNullOrWhiteSpace(text) && (token == tokenizer.End || tokenizer.ChatTemplate.Contains(text, StringComparison.Ordinal))
        select text).Take(MaxStops);
}
