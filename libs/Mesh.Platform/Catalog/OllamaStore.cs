using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>
/// Ollama's folder: <c>manifests/HOST/NAMESPACE/MODEL/TAG</c> lists a model's layers, and <c>blobs/sha256-HASH</c> holds each. A pull writes the manifest last.
/// Weights, adapters and a projector make the expert, and the other layers its <see cref="ModelTag"/>.
/// </summary>
internal sealed partial class OllamaStore(Func<string, string?> variable) : ModelStore(variable)
{
    private const string Manifests = "manifests";
    private const string DefaultHost = "registry.ollama.ai", DefaultNamespace = "library", DefaultTag = "latest";
    private const int MaxEntries = 10_000;

    /// <summary>Of the user that Ollama's service runs as on Linux.</summary>
    private const string ServiceHome = "/usr/share/ollama";

    private static readonly EnumerationOptions Visible = new() { IgnoreInaccessible = true };

    private readonly string? _configured = ModelStores.OllamaFolder(variable);

    /// <summary>Whether it is a manifest or a whole blob. The parts of a running download have longer names.</summary>
    public static bool Matters(string path) =>
        path.Contains($"{Path.DirectorySeparatorChar}{Manifests}{Path.DirectorySeparatorChar}", StringComparison.Ordinal) || Digest().IsMatch(Path.GetFileName(path));

    public override string Title => "Ollama";

    public override string Advice => $"Download one with `ollama pull`, or name the folder: {ModelName.Ollama}/path/to/models, or the variable {ModelStores.OllamaVariable}."
        + (Directory.Exists(ServiceHome) ? " To read the folder of Ollama's service, your user may have to be in the group 'ollama'." : "");

    public override IReadOnlyList<string> Folders(string? named) =>
        named is not null ? [Path.Combine(named, "models") is var below && Directory.Exists(Path.Combine(below, Manifests)) ? below : named]
        : _configured is not null ? [_configured]
        : [.. (OperatingSystem.IsLinux() ? [Home, ServiceHome] : new[] { Home }).Select(home => Path.GetFullPath(Path.Combine(home, ".ollama", "models"))).Distinct()];

    public override IEnumerable<StoredModel> Read(string folder)
    {
        var root = Path.Combine(folder, Manifests);
        return ManifestsIn(root).Select(manifest => ModelOf(folder, manifest, Path.GetRelativePath(root, manifest).Split(Path.DirectorySeparatorChar)))
            .OrderBy(model => model.Names[0], StringComparer.OrdinalIgnoreCase).ThenBy(model => model.Names[0], StringComparer.Ordinal);
    }

    /// <summary>For weights that were added by their path. Null for a file that is no blob.</summary>
    public static string? ProjectorOf(string weights)
    {
        if (!Digest().IsMatch(Path.GetFileName(weights)) || Path.GetDirectoryName(Path.GetDirectoryName(weights)) is not { } folder)
            return null;
        foreach (var path in ManifestsIn(Path.Combine(folder, Manifests)).Order(StringComparer.Ordinal))
            try
            {
                if (new OllamaManifest(folder, path) is { Projector: { } projector } manifest && manifest.HasWeights(weights))
                    return projector;
            }
            catch (InvalidDataException)
            {
                // It may be another model's.
            }
        return null;
    }

    private static IEnumerable<string> ManifestsIn(string root)
    {
        string[] level = [root];
        for (var depth = 0; depth < 4; depth++)
        {
            level = [.. level.Where(Directory.Exists).SelectMany(above => Directory.EnumerateFileSystemEntries(above, "*", Visible))
                .Where(path => !ModelFiles.IsHidden(Path.GetFileName(path))).Take(MaxEntries + 1)];
            if (level.Length > MaxEntries)
                throw new CatalogException($"'{root}' holds more than {MaxEntries:n0} models.");
        }
        return level.Where(File.Exists);
    }

    private static StoredModel ModelOf(string folder, string path, string[] parts)
    {
        var names = NamesOf(parts[0], parts[1], parts[2], parts[3]);
        try
        {
            var manifest = new OllamaManifest(folder, path);
            var files = manifest.Files();
            return new(names, files[0], [.. files[1..].Select(file => new AdapterSpec(file))], string.Join('+', files.Select(Path.GetFileName)))
            {
                Tag = manifest.Tag(names),
                Projector = manifest.Projector,
            };
        }
        catch (InvalidDataException fault)
        {
            return StoredModel.Unusable(names, fault.Message);
        }
    }

    /// <summary>As <c>ollama list</c> shows it, without the default host and namespace. The default tag may be left out.</summary>
    private static string[] NamesOf(string host, string space, string model, string tag)
    {
        var name = !host.Equals(DefaultHost, StringComparison.OrdinalIgnoreCase) ? $"{host}/{space}/{model}"
            : !space.Equals(DefaultNamespace, StringComparison.OrdinalIgnoreCase) ? $"{space}/{model}" : model;
        return tag.Equals(DefaultTag, StringComparison.OrdinalIgnoreCase) ? [$"{name}:{tag}", name] : [$"{name}:{tag}"];
    }

    [GeneratedRegex(@"\Asha256[:-][0-9a-fA-F]{64}\z")]
    internal static partial Regex Digest();
}
