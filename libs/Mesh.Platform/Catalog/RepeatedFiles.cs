using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>
/// Makes one expert of a file that a list names several times, or it would be loaded twice and have two votes.
/// Only files that come without settings are merged. The entries of a catalogue stay apart, since somebody wrote each of them.
/// </summary>
internal static class RepeatedFiles
{
    /// <returns>For each listed expert itself, the one that takes its place, or null if an earlier place has it.</returns>
    public static ListedExpert?[] Merge(IReadOnlyList<ListedExpert> listed, IReadOnlyList<ListedEnsemble> ensembles)
    {
        ListedExpert?[] merged = [.. listed];
        var members = ensembles.SelectMany(ensemble => ensemble.Members).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var names = listed.SelectMany(one => NamesOf(one.Spec)).Append(CatalogueNames.DefaultEnsemble)
            .Concat(ensembles.SelectMany(one => one.Spec.Aliases.Append(one.Spec.Name))).ToLookup(name => name, StringComparer.OrdinalIgnoreCase);
        var files = listed.Index().Where(one => one.Item.Spec.Adapters.Count == 0 && !ServerAddress.Is(one.Item.Spec.ModelPath))
            .GroupBy(one => KeyOf(one.Item.Spec.ModelPath), OperatingSystem.IsWindows() ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal);
        foreach (var same in files.Where(same => same.Count() > 1))
        {
            var bare = same.Where(one => one.Item is { Place: null, Weights: null }).ToArray();
            if (bare.Length == 0)
                continue;
            // A link that comes into a folder must not rename the model there.
            var kept = same.Except(bare).Where(one => bare.Any(file => StandsFor(one.Item, file.Item.Spec)))
                .Concat(bare.Where(one => FolderOf(one.Item) == FolderOf(bare[0].Item)).OrderBy(one => IsLink(one.Item))).First();
            // An ensemble could not list one expert under two names.
            var dropped = bare.Where(one => one.Index != kept.Index
                && (one.Item.Spec.Id == kept.Item.Spec.Id || !members.Contains(one.Item.Spec.Id.Value))).ToArray();
            // A link's name goes on working, unless something else has it too.
            var aliases = dropped.CountBy(one => one.Item.Spec.Id.Value).Where(name => names[name.Key].Count() == name.Value).Select(name => name.Key);
            int[] places = [.. dropped.Select(one => one.Index), kept.Index];
            Array.ForEach(places, place => merged[place] = null);
            merged[places.Min()] = kept.Item with { Spec = kept.Item.Spec with { Aliases = [.. kept.Item.Spec.Aliases, .. aliases] } };
        }
        return merged;
    }

    /// <summary>Under another name, a catalogue's entry or a tag of Ollama is a variant of the file, with its own settings.</summary>
    private static bool StandsFor(ListedExpert entry, ExpertSpec file) => entry.Spec.Id == file.Id || entry is { Place: null, Spec.Tags: [] };

    private static string KeyOf(string model) => ModelName.IsOfHub(model) ? model : string.Join('\0', SplitFile.All(model).Select(Links.RealPath));

    private static string? FolderOf(ListedExpert expert) => Path.GetDirectoryName(expert.Spec.ModelPath);

    private static bool IsLink(ListedExpert expert) => File.Exists(expert.Spec.ModelPath) && new FileInfo(expert.Spec.ModelPath).LinkTarget is not null;

    private static IEnumerable<string> NamesOf(ExpertSpec spec) => spec.Aliases.Append(spec.Id.Value).Append(spec.GivenName).OfType<string>();
}
