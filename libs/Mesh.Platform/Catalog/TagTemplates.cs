using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog.GoTemplates;

namespace Mesh.Platform.Catalog;

/// <summary>
/// Chooses the one chat template of tags that share their weights. The file's own goes first, since it knows the model's tools. Else it is the first of their
/// templates that can be translated.
/// </summary>
internal static class TagTemplates
{
    /// <summary>What <c>ollama create</c> gives a model that has no template.</summary>
    private const string Placeholder = "{{ .Prompt }}";

    /// <summary>With a note on each tag whose template is not used.</summary>
    public static ExpertSpec Choose(ExpertSpec spec)
    {
        if (spec.Tags.All(tag => tag.Template is null))
            return spec;
        if (!GgufKeys.Lacks(spec.ModelPath, "tokenizer.chat_template"))
            return spec with { Tags = [.. spec.Tags.Select(tag => Noted(tag, "The chat template in the model's file is used, not the Modelfile's TEMPLATE."))] };
        var translations = spec.Tags.Select(tag => tag.Template).OfType<string>().Distinct().ToDictionary(template => template, Translate);
        var chosen = spec.Tags.OrderBy(tag => tag.Template == Placeholder).FirstOrDefault(tag => tag.Template is { } own && translations[own].Jinja is not null);
        return spec with
        {
            ChatTemplate = chosen is null ? null : translations[chosen.Template!].Jinja,
            Tags = [.. spec.Tags.Select(tag => tag.Template is not { } own ? tag
                : own == chosen?.Template ? tag with { UsesTemplate = true }
                : Noted(tag, translations[own].Fault is { } fault
                    ? $"The Modelfile's TEMPLATE is not used, because {fault}."
                    : $"The Modelfile's TEMPLATE is not used, but that of '{chosen!.Names[0]}', which has the same weights."))],
        };
    }

    private static ModelTag Noted(ModelTag tag, string note) => tag.Template is null ? tag : tag with { Notes = [.. tag.Notes, note] };

    public static (string? Jinja, string? Fault) Translate(string template)
    {
        try
        {
            return (GoTemplate.ToJinja(template), null);
        }
        catch (FormatException fault)
        {
            return (null, fault.Message);
        }
    }
}
