using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>
/// Ollama's folder: <c>manifests/HOST/NAMESPACE/MODEL/TAG</c> lists a model's layers, and <c>blobs/sha256-HASH</c> holds each. A pull writes the manifest last.
/// Only weights and adapters are taken: the template is in Go's syntax, and projector, system prompt and parameters are no part of an expert.
/// </summary>
internal sealed partial class OllamaStore(Func<string, string?> variable) : ModelStore(variable)
{
    private const string Manifests = "manifests", LayerType = "application/vnd.ollama.image.";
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
        string[] level = [root];
        for (var depth = 0; depth < 4; depth++)
        {
            level = [.. level.Where(Directory.Exists).SelectMany(above => Directory.EnumerateFileSystemEntries(above, "*", Visible))
                .Where(path => !ModelFiles.IsHidden(Path.GetFileName(path))).Take(MaxEntries + 1)];
            if (level.Length > MaxEntries)
                throw new CatalogException($"'{root}' holds more than {MaxEntries:n0} models.");
        }
        return level.Where(File.Exists).Select(manifest => ModelOf(folder, manifest, Path.GetRelativePath(root, manifest).Split(Path.DirectorySeparatorChar)))
            .OrderBy(model => model.Names[0], StringComparer.OrdinalIgnoreCase).ThenBy(model => model.Names[0], StringComparer.Ordinal);
    }

    private static StoredModel ModelOf(string folder, string manifest, string[] parts)
    {
        var names = NamesOf(parts[0], parts[1], parts[2], parts[3]);
        if (JsonOf<Manifest>(manifest) is not { } content)
            return StoredModel.Unusable(names, "its manifest is damaged or cannot be read. Pull it again.");
        if (Layers("model") is not [.., var weights])
            return StoredModel.Unusable(names, Layers("tensor").Length > 0 ? "it is not in the GGUF format." : "it has no weights on this machine, as is usual for a cloud model.");
        string[] digests = [weights, .. Layers("adapter")];
        if (!Array.TrueForAll(digests, Digest().IsMatch))
            return StoredModel.Unusable(names, "its manifest has an invalid digest. Pull it again.");
        string[] files = [.. digests.Select(digest => Path.Combine(folder, "blobs", digest.Replace(':', '-')))];
        return Array.Find(files, file => !File.Exists(ModelFolder.RealPath(file))) is { } missing
            ? StoredModel.Unusable(names, $"its file '{missing}' is missing. Pull it again.")
            : new(names, files[0], [.. files[1..].Select(file => new AdapterSpec(file))], string.Join('+', files.Select(Path.GetFileName)));

        string[] Layers(string type) => [.. (content.Layers ?? []).Where(layer => layer?.MediaType == LayerType + type).Select(layer => layer!.Digest ?? "")];
    }

    /// <summary>As <c>ollama list</c> shows it, without the default host and namespace. The default tag may be left out.</summary>
    private static string[] NamesOf(string host, string space, string model, string tag)
    {
        var name = !host.Equals(DefaultHost, StringComparison.OrdinalIgnoreCase) ? $"{host}/{space}/{model}"
            : !space.Equals(DefaultNamespace, StringComparison.OrdinalIgnoreCase) ? $"{space}/{model}" : model;
        return tag.Equals(DefaultTag, StringComparison.OrdinalIgnoreCase) ? [$"{name}:{tag}", name] : [$"{name}:{tag}"];
    }

    [GeneratedRegex(@"\Asha256[:-][0-9a-fA-F]{64}\z")]
    private static partial Regex Digest();

    private sealed record Manifest(IReadOnlyList<Layer?>? Layers);

    private sealed record Layer(string? MediaType, string? Digest);
}
