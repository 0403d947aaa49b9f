using System.Text.Json;
using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>Gives a <see cref="NamedModel"/> the form of a model in Ollama's folder, so that requests treat both alike.</summary>
public static class NamedTags
{
    /// <summary>Ollama has them, so its Modelfiles do. Here they say how an expert is loaded, or nothing.</summary>
    private static readonly string[] WithoutEffect =
    [
        "num_batch", "num_gpu", "num_keep", "num_thread", "main_gpu", "use_mmap", "use_mlock", "low_vram", "f16_kv", "logits_all",
        "vocab_only", "mirostat", "mirostat_eta", "mirostat_tau", "penalize_newline", "tfs_z", "draft_num_predict",
    ];

    public static ModelTag TagOf(NamedModel model)
    {
        var parameters = Read(model.Parameters ?? [], out var ignored);
        string[] names = model.Name.Contains(':') ? [model.Name] : [model.Name, model.Name + NamedModel.Latest];
        return new(names, model.Digest, 0, DateTimeOffset.FromUnixTimeSeconds(model.Created))
        {
            IsCreated = true,
            Parent = model.Parent,
            System = model.System,
            Messages = model.Messages ?? [],
            Parameters = parameters,
            Template = model.Template,
            UsesTemplate = model.Template is { } template && Translate(template).Jinja is not null,
            License = model.License,
            Notes = OllamaParameters.NotesOf(ignored),
        };
    }

    /// <summary>The first that is misspelt, or has a value that no request could have. Null: there is none.</summary>
    public static string? WrongIn(IReadOnlyList<WrittenParameter> parameters)
    {
        if (parameters.FirstOrDefault(parameter => !NamedModel.IsValid(parameter)) is { } malformed)
            return malformed.Name;
        Read(parameters, out var ignored);
        return ignored.Except(WithoutEffect).FirstOrDefault();
    }

    /// <summary>A template in Go's language as Jinja, or the end of a sentence that says why not.</summary>
    public static (string? Jinja, string? Fault) Translate(string template) => TagTemplates.Translate(template);

    private static TagParameters Read(IReadOnlyList<WrittenParameter> written, out string[] ignored) => OllamaParameters.Read(
        written.GroupBy(one => one.Name, one => one.Value).ToDictionary(
            same => same.Key, same => JsonElement.Parse(same.Key == "stop" ? $"[{string.Join(',', same)}]" : same.Last())),
        out ignored);
}
