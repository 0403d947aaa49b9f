using Mesh.Pools;
using Mesh.Templates;
using Mesh.Templates.Refusals;

namespace Router.Api.Protocols.Ollama;

/// <summary>What a model was made for, in Ollama's words. Any model here takes tools and embeds, but clients offer a model for whatever is listed.</summary>
internal static class Capabilities
{
    public const string Thinking = "thinking", Insert = "insert";
    private const string Embedding = "embedding";

    /// <summary>Null where the mesh has no template to ask.</summary>
    public static List<string>? Of(ModelLease model, bool sees = false)
    {
        if (model.Tokenizer is null)
            return null;
        if (model.Card?.EmbeddingsOnly == true)
            return [Embedding];
        var (hasTools, thinks) = OfTemplate(model.Tokenizer);
        return OfWriter(hasTools, model.Tokenizer.EncodeInfill("", "", []) is not null, thinks, sees);
    }

    /// <summary>The same from its header alone, so that a list loads no tokenizer. Empty while no header is read.</summary>
    public static List<string> Of(ServedModel model) => model.Members.Select(member => member.Model).FirstOrDefault(card => card is not null) switch
    {
        null => [],
        { EmbeddingsOnly: true } => [Embedding],
        { Details: var details } => OfWriter(details?.CallsTools == true, details?.Infills == true, details?.Reasons == true, model.Sees),
    };

    private static List<string> OfWriter(bool hasTools, bool infills, bool thinks, bool sees)
    {
        (string Name, bool IsThere)[] all = [("completion", true), ("vision", sees), ("tools", hasTools), (Insert, infills), (Thinking, thinks)];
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
