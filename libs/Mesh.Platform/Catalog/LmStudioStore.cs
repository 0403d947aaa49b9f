using System.Text.RegularExpressions;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>
/// LM Studio's folder: <c>PUBLISHER/REPOSITORY/FILE.gguf</c>. A model is called by its key in LM Studio's index. The index has no documented form,
/// so the key is also made from the path, as LM Studio makes it for models that are not from its own catalogue.
/// </summary>
internal sealed partial class LmStudioStore(Func<string, string?> variable) : ModelStore(variable)
{
    private const string Models = "models", SettingsFile = "settings.json", Internal = ".internal", EmbeddingPrefix = "text-embedding-";
    private const int MostIndexBytes = 32 << 20, MaxNameLength = 256, MaxRepositories = 10_000;
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;
    private static readonly EnumerationOptions Visible = new() { IgnoreInaccessible = true };

    /// <summary>The home that each folder of models belongs to.</summary>
    private readonly Dictionary<string, string> _homes = [];

    public override string Title => "LM Studio";

    public override string Advice => $"Download a GGUF model in LM Studio, or name the folder: {ModelName.LmStudio}/path/to/models.";

    public override IReadOnlyList<string> Folders(string? named)
    {
        if (named is not null)
            return [Array.Exists([Models, SettingsFile, Internal], name => Path.Exists(Path.Combine(named, name))) ? FolderOf(named) : named];
        string[] homes = PathOf(TextOf(Path.Combine(Home, ".lmstudio-home-pointer"))) is { } pointed
            ? [pointed]
            : [Path.Combine(Home, ".cache", "lm-studio"), Path.Combine(Home, ".lmstudio")];
        return [.. homes.Select(FolderOf).Distinct()];
    }

    public override IEnumerable<StoredModel> Read(string folder)
    {
        var keys = KeysOf(_homes.GetValueOrDefault(folder) ?? Path.Combine(folder, ".."));
        Download[] files = [.. ModelFolder.FilesBelow(folder).Select(path => new Download(path, Path.GetRelativePath(folder, path).Replace(Path.DirectorySeparatorChar, '/')))];
        var (repositories, namesakes) = (files.ToLookup(file => file.Repository), files.ToLookup(file => file.Key));
        return files.Select(file => new StoredModel(NamesOf(file), file.Path, [], Links.RealPath(file.Path))).Concat(OtherFormats(folder, repositories))
            .OrderBy(model => model.Names[0], StringComparer.OrdinalIgnoreCase).ThenBy(model => model.Path, StringComparer.Ordinal);

        string[] NamesOf(Download file)
        {
            var key = namesakes[file.Key].Any(other => other.Repository != file.Repository) ? file.Publisher + file.Key : file.Key;
            var siblings = repositories[file.Repository].Where(other => other != file).ToArray();
            var tag = file.Quantization.Length > 0 && !Array.Exists(siblings, other => other.Quantization == file.Quantization) ? $"@{file.Quantization}" : null;
            var made = siblings.Length == 0 ? key : tag is null ? file.Stem : key + tag;
            string[] byRepository = siblings.Length == 0 || tag is not null ? [file.Repository + (siblings.Length == 0 ? "" : tag)] : [];
            var prefix = file.Embeds && !key.StartsWith(EmbeddingPrefix, StringComparison.Ordinal) ? EmbeddingPrefix : "";
            return [.. keys[file.Relative].Append(prefix + made).Append(made).Concat(byRepository).Distinct(StringComparer.OrdinalIgnoreCase)];
        }
    }

    private string FolderOf(string home)
    {
        var folder = PathOf(JsonOf<Settings>(Path.Combine(home, SettingsFile))?.DownloadsFolder) ?? Path.GetFullPath(Path.Combine(home, Models));
        _homes.TryAdd(folder, home);
        return folder;
    }

    private string? PathOf(string? text) => text?.Trim() is { Length: > 0 } path && !path.Contains('\0') ? Path.GetFullPath(WithHome(path), Path.GetFullPath(Home)) : null;

    /// <summary>By the path of the file. A model of LM Studio's catalogue is a virtual entry that points at a file, and its key comes first.</summary>
    private static ILookup<string, string> KeysOf(string home) =>
        (JsonOf<ModelIndex>(Path.Combine(home, Internal, "model-index-cache.json"), MostIndexBytes)?.Models ?? []).OfType<Indexed>()
        .Where(entry => entry.DefaultIdentifier is { Length: > 0 and <= MaxNameLength } key && !key.Any(char.IsControl))
        .OrderBy(entry => entry.Virtual is null).ThenBy(entry => entry.DefaultIdentifier, StringComparer.Ordinal)
        .ToLookup(entry => entry.Virtual?.ConcreteModelIndexedModelIdentifier ?? entry.IndexedModelIdentifier ?? "", entry => entry.DefaultIdentifier!);

    private static IEnumerable<StoredModel> OtherFormats(string folder, ILookup<string, Download> repositories) =>
        from path in Directory.EnumerateDirectories(folder, "*", Visible).SelectMany(publisher => Directory.EnumerateDirectories(publisher, "*", Visible)).Take(MaxRepositories)
        let repository = Path.GetRelativePath(folder, path).Replace(Path.DirectorySeparatorChar, '/')
        where !repositories.Contains(repository) && Directory.EnumerateFiles(path, "*.safetensors", Visible).Any()
        select StoredModel.Unusable([Path.GetFileName(path).ToLowerInvariant(), repository], "it is in the MLX format. Download its GGUF version.");

    [GeneratedRegex(@"(^|[-_./])(?<name>[IT]?Q[1-8](_[0-9A-Z]{1,3})*|B?F16|FP?(16|32)|MXFP4(_MOE)?)(?=[-_./]|$)", Options | RegexOptions.RightToLeft)]
    private static partial Regex Quantized();

    [GeneratedRegex("[-_.]gguf$", Options)]
    private static partial Regex GgufSuffix();

    /// <summary>A model's file. One that lies in no repository is a repository of its own.</summary>
    private sealed class Download
    {
        public Download(string path, string relative)
        {
            var steps = relative.Split('/');
            (Path, Relative) = (path, relative);
            Stem = (SplitFile.Of(steps[^1])?.Name ?? GgufSuffix().Replace(steps[^1], "")).ToLowerInvariant();
            Repository = steps.Length > 2 ? $"{steps[0]}/{steps[1]}" : GgufSuffix().Replace(relative, "");
            Publisher = steps.Length > 1 ? steps[0].ToLowerInvariant() + "/" : "";
            Key = steps.Length > 2 ? GgufSuffix().Replace(steps[1], "").ToLowerInvariant() : Stem;
            Quantization = steps.Length > 2 ? Quantized().Match(Stem).Groups["name"].Value : "";
        }

        public string Path { get; }
        public string Relative { get; }
        public string Stem { get; }
        public string Repository { get; }
        public string Publisher { get; }
        public string Key { get; }
        public string Quantization { get; }

        public bool Embeds => Key.Contains("embed", StringComparison.Ordinal) || ModelFiles.SaysItIsEncoder(new(Links.RealPath(Path)));
    }

    private sealed record Settings(string? DownloadsFolder);

    private sealed record ModelIndex(IReadOnlyList<Indexed?>? Models);

    private sealed record Indexed(string? IndexedModelIdentifier, string? DefaultIdentifier, VirtualModel? Virtual);

    private sealed record VirtualModel(string? ConcreteModelIndexedModelIdentifier);
}
