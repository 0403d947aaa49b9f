using Mesh.Contracts.Experts;
using Mesh.Inference;
using Mesh.Inference.Loading;
using Mesh.Platform.Catalog;

namespace Mesh.Evaluation.Models;

/// <summary>Chooses the model files that are evaluated without a mesh.</summary>
public static class LocalModels
{
    /// <exception cref="CatalogException">An entry is wrong.</exception>
    /// <exception cref="EvaluationException">One would have to be downloaded.</exception>
    public static IReadOnlyList<ExpertSpec> Read(string models)
    {
        var specs = ModelCatalog.Read(models, Environment.CurrentDirectory);
        return specs.FirstOrDefault(spec => ModelName.IsOfHub(spec.ModelPath)) is { ModelPath: var name }
            ? throw EvaluationException.Usage($"'{name}' is not a local path. Use the path that `mesh models pull {name}` prints.")
            : specs;
    }

    /// <summary>The family of the first expert that writes text, as <c>mesh</c> would be. Only one family can be mixed or share a gate.</summary>
    /// <param name="say">Is told which experts are left out.</param>
    /// <exception cref="ModelLoadException">A header cannot be read.</exception>
    /// <exception cref="EvaluationException">None writes text.</exception>
    public static IReadOnlyList<ExpertSpec> FirstFamily(IReadOnlyList<ExpertSpec> specs, Action<string> say)
    {
        var writers = specs.Select(spec => (Spec: spec, Card: LlamaModel.Inspect(spec, new()))).Where(e => !e.Card.EmbeddingsOnly).ToArray();
        if (writers.Length == 0)
            throw new EvaluationException("--models names no model that writes text.");
        ExpertSpec[] family = [.. writers.Where(e => e.Card.Family == writers[0].Card.Family).Select(e => e.Spec)];
        if (family.Length < specs.Count)
            say($"Using the family of '{family[0].Id}'. Left out: {string.Join(", ", specs.Except(family).Select(spec => spec.Id))}.");
        return family;
    }
}
