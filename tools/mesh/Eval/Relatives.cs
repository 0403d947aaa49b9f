using Mesh.Contracts.Experts;
using Mesh.Inference;
using Mesh.Inference.Loading;

namespace Mesh.Tool.Eval;

/// <summary>Only experts of one family can be mixed or share a gate.</summary>
internal static class Relatives
{
    /// <summary>Those that <c>mesh</c> would be: the family of the first expert that writes text. The others are named on standard error.</summary>
    /// <exception cref="ModelLoadException">A header cannot be read.</exception>
    /// <exception cref="ToolException">None writes text.</exception>
    public static IReadOnlyList<ExpertSpec> OfFirst(IReadOnlyList<ExpertSpec> specs, Terminal terminal)
    {
        var writers = specs.Select(spec => (Spec: spec, Card: LlamaModel.Inspect(spec, new()))).Where(e => !e.Card.EmbeddingsOnly).ToArray();
        if (writers.Length == 0)
            throw ToolException.Refused("--models names no model that writes text.");
        ExpertSpec[] family = [.. writers.Where(e => e.Card.Family == writers[0].Card.Family).Select(e => e.Spec)];
        if (family.Length < specs.Count)
            terminal.Say($"Using the family of '{family[0].Id}'. Left out: {string.Join(", ", specs.Except(family).Select(spec => spec.Id))}.");
        return family;
    }
}
