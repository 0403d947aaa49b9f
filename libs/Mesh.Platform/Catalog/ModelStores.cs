using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>
/// Entries that name another program's models: <c>ollama:</c> is all of them, <c>ollama:NAME</c> one, and <c>ollama:/folder</c> all of another folder.
/// Likewise <c>lmstudio:</c>. A folder is absolute or begins with <c>.</c> or <c>~</c>, since names have slashes too.
/// </summary>
public static class ModelStores
{
    /// <summary>The variable that moves Ollama's folder.</summary>
    public const string OllamaVariable = "OLLAMA_MODELS";

    private const int Shown = 10;

    /// <summary>The absolute path that <see cref="OllamaVariable"/> names, or null. Ollama ignores quotes around it.</summary>
    public static string? OllamaFolder(Func<string, string?> variable) =>
        variable(OllamaVariable)?.Trim().Trim('"', '\'') is { Length: > 0 } folder ? Path.GetFullPath(folder) : null;

    /// <summary>The entry with a relative folder made absolute.</summary>
    internal static string Resolve(string entry, Func<string, string> resolve) =>
        Split(entry) is (var prefix, ['.', ..] folder) ? prefix + resolve(folder) : entry;

    /// <summary>Adds the entry's models. One whose weights are listed already gives that expert its names instead, so it gets no second vote.</summary>
    /// <returns>A line for each model that is left out because it cannot be served.</returns>
    /// <exception cref="CatalogException">There is no model that can be served, or none of that name.</exception>
    internal static IReadOnlyList<string> AddTo(List<ListedExpert> experts, string entry, string baseDirectory, Func<string, string?> variable)
    {
        var (prefix, rest) = Split(entry);
        var (store, folders, isFolder) = Open(entry, baseDirectory, variable);
        var where = string.Join(" or ", folders.Select(folder => Directory.Exists(folder) ? $"'{folder}'" : $"'{folder}' (no such folder)"));
        var models = Read(store, folders);
        if (models.Length > 0 && !isFolder && rest.Length > 0)
            models = [Array.Find(models, model => model.Names.Contains(rest)) ?? Array.Find(models, model => model.Names.Contains(rest, StringComparer.OrdinalIgnoreCase))
                ?? throw new CatalogException($"{store.Title} has no model '{rest}' in {where}. It has {string.Join(", ", models.Take(Shown).Select(model => model.Names[0]))}"
                    + $"{(models.Length > Shown ? ", ..." : ".")} To name a folder, write {prefix}./FOLDER.")
                { IsEmpty = true }];
        else if (!Array.Exists(models, model => model.Fault is null))
            throw new CatalogException(string.Join(Environment.NewLine, [$"{store.Title} has no model that can be served in {where}. {store.Advice}", .. LeftOut().Take(Shown)]))
            { IsEmpty = true };
        foreach (var model in models.Where(model => model.Fault is null))
            Add(experts, model);
        return [.. LeftOut()];

        IEnumerable<string> LeftOut() => models.Where(model => model.Fault is not null).Select(model => $"{store.Title}'s model '{model.Names[0]}' is left out: {model.Fault}");
    }

    /// <summary>Where the entry's models may be, whether those folders exist or not.</summary>
    internal static IReadOnlyList<string> FoldersOf(string entry, string baseDirectory, Func<string, string?> variable) => Open(entry, baseDirectory, variable).Folders;

    private static (ModelStore Store, IReadOnlyList<string> Folders, bool IsFolder) Open(string entry, string baseDirectory, Func<string, string?> variable)
    {
        var (prefix, rest) = Split(entry);
        ModelStore store = prefix == ModelName.Ollama ? new OllamaStore(variable) : new LmStudioStore(variable);
        var isFolder = rest is ['.' or '~', ..] || Path.IsPathRooted(rest);
        return (store, store.Folders(isFolder ? Path.GetFullPath(store.WithHome(rest), baseDirectory) : null), isFolder);
    }

    /// <summary>A line for each of the tags' notes, with all the names that it is true of.</summary>
    internal static IEnumerable<string> Notes(IEnumerable<ListedExpert> experts) =>
        from tag in experts.SelectMany(expert => TagTemplates.Choose(expert.Spec).Tags)
        from note in tag.Notes
        group $"'{tag.Names[0]}'" by note into names
        let count = names.Count()
        select $"Ollama's {(count == 1 ? "model" : "models")} {string.Join(", ", names.Take(Shown))}{(count > Shown ? $" and {count - Shown} more" : "")}: {names.Key}";

    private static StoredModel[] Read(ModelStore store, IReadOnlyList<string> folders)
    {
        try
        {
            return [.. folders.Where(Directory.Exists).SelectMany(store.Read)];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new CatalogException($"The models of {store.Title} cannot be read: {fault.Message}");
        }
    }

    private static void Add(List<ListedExpert> experts, StoredModel model)
    {
        ModelTag[] tags = model.Tag is { } own ? [own] : [];
        if (experts.FindIndex(expert => expert.Weights == model.Weights) is >= 0 and var at)
        {
            var known = experts[at].Spec with { ProjectorPath = experts[at].Spec.ProjectorPath ?? model.Projector };
            experts[at] = experts[at] with { Spec = known with { Aliases = [.. known.Aliases, .. model.Names], Tags = [.. known.Tags.UnionBy(tags, tag => tag.Names[0])] } };
            return;
        }
        var isId = ExpertId.TryParse(model.Names[0], out var id);
        var spec = new ExpertSpec
        {
            Id = isId ? id : ExpertId.FromText(model.Names[0]),
            GivenName = isId ? null : model.Names[0],
            Aliases = [.. model.Names.Skip(1)],
            Tags = tags,
            ModelPath = model.Path,
            ProjectorPath = model.Projector,
            Adapters = model.Adapters,
        };
        experts.Add(new(spec, Weights: model.Weights));
    }

    private static (string Prefix, string Argument) Split(string entry)
    {
        var prefix = entry.StartsWith(ModelName.Ollama, StringComparison.OrdinalIgnoreCase) ? ModelName.Ollama : ModelName.LmStudio;
        return (prefix, entry[prefix.Length..].Trim());
    }
}
