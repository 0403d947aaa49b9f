using Mesh.Pools;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Router.Api.Protocols.Ollama;

/// <summary>What a model was made for, in Ollama's words. Any model here takes tools and embeds, but clients offer a model for whatever is listed.</summary>
internal static class Capabilities
{
    public const string Thinking = "thinking", Insert = "insert";

    public static List<string> Of(ModelLease model)
    {
        if (model.Card?.EmbeddingsOnly == true)
            return ["embedding"];
        var (hasTools, thinks) = OfTemplate(model.Tokenizer);
        (string Name, bool IsThere)[] all = [("completion", true), ("tools", hasTools), (Insert, model.Tokenizer.EncodeInfill("", "", []) is not null), (Thinking, thinks)];
        return [.. all.Where(one => one.IsThere).Select(one => one.Name)];
    }

    private static (bool HasTools, bool Thinks) OfTemplate(ITokenizer tokenizer)
    {
        try
        {
            return (tokenizer.Calls is not null, tokenizer.Thoughts is not null);
        }
        catch (TemplateException)
        {
            // Such a model still continues raw prompts.
            return default;
        }
    }
}
