using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Hosting.Starting;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Backups;

/// <summary>Carries <c>Mesh:Models</c> to another computer. Paths become catalogues, which may name missing files.</summary>
internal static class StartModels
{
    /// <param name="files">Gets the templates and the servers' keys, by their names in the archive.</param>
    public static StartEntry[] Read(string models, Dictionary<string, string> files, Action<string> warn)
    {
        var entries = new List<StartEntry>();
        foreach (var entry in models.Split(';'))
            try
            {
                entries.Add(Path.IsPathFullyQualified(entry) ? ReadPath(entry, files)
                    : !ServerAddress.Is(entry) ? new(entry, null, false)
                    : new(entry, CatalogueOf([new() { ["path"] = ServerOf(entry, Environment.CurrentDirectory, files) }]), false));
            }
            catch (CatalogException fault)
            {
                warn($"The backup lacks the models of {entry}: {fault.Message}");
            }
        return [.. entries];
    }

    public static IEnumerable<string> PathsOf(StartEntry entry) => ExpertsOf(entry.Catalogue).SelectMany(PlacesOf).Select(node => (string)node!);

    public static IEnumerable<string> AdaptersOf(StartEntry entry) =>
        ExpertsOf(entry.Catalogue).SelectMany(AdapterPlacesOf).Select(node => (string)node!);

    /// <param name="prepared">The folder that becomes the data folder.</param>
    /// <returns>As <c>Mesh:Models</c>, with paths relative to the data folder.</returns>
    public static string Restore(StartEntry[] entries, string prepared, ModelFinder finder)
    {
        var restored = new List<string>();
        foreach (var entry in entries)
            if (entry.Catalogue is null)
            {
                if (finder.HasNamed(entry.Entry))
                    restored.Add(entry.Entry);
            }
            else if (entry.IsFolder && finder.FolderOf(entry.Entry, [.. PathsOf(entry)]) is { } folder)
                restored.Add(folder);
            else
            {
                foreach (var place in ExpertsOf(entry.Catalogue).SelectMany(PlacesOf).ToArray())
                    place.ReplaceWith(finder.Locate((string)place!));
                restored.Add($"{RestoredFolder.Name}/models-{restored.Count + 1}.json");
                DurableFile.Write(Path.Combine(prepared, restored[^1]), Encoding.UTF8.GetBytes(entry.Catalogue.ToString()));
            }
        return string.Join(';', restored);
    }

    private static StartEntry ReadPath(string path, Dictionary<string, string> files)
    {
        var (folder, isFolder) = (Path.GetDirectoryName(path) ?? path, Directory.Exists(path));
        if (!isFolder && path.EndsWith(".json", StringComparison.OrdinalIgnoreCase))
            return new(path, ReadCatalogue(path, folder, files), false);
        JsonObject[] experts = [.. ModelCatalog.ReadAgain(path, folder).Experts
            .Select(spec => new JsonObject { ["name"] = spec.GivenName ?? spec.Id.Value, ["path"] = spec.ModelPath })];
        return experts.Length > 0 ? new(path, CatalogueOf(experts), isFolder) : throw new CatalogException("There are none.");
    }

    private static JsonObject ReadCatalogue(string path, string folder, Dictionary<string, string> files)
    {
        try
        {
            var lenient = new JsonDocumentOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };
            var catalogue = JsonNode.Parse(TextFile.Read(path), null, lenient) as JsonObject ?? throw new JsonException("It is not an object.");
            foreach (var expert in ExpertsOf(catalogue))
            {
                foreach (var place in PlacesOf(expert).ToArray())
                    place.ReplaceWith((string)place! is var given && ServerAddress.Is(given) ? ServerOf(given, folder, files)
                        : new GivenPath(folder, folder).ResolveAll(given) is var name && !Path.IsPathRooted(name) ? name
                        : Path.GetFullPath(given, folder));
                if (Field(expert, "chat_template") is { } template)
                    template.ReplaceWith(Include(Path.GetFullPath(template.ToString(), folder), files));
            }
            return catalogue;
        }
        catch (Exception fault) when (fault is JsonException or IOException or InvalidDataException or ArgumentException)
        {
            throw new CatalogException(fault.Message);
        }
    }

    private static string ServerOf(string entry, string folder, Dictionary<string, string> files) =>
        ServerAddress.Parse(entry).From(folder) is { KeyFile: { } key } server
            ? (server with { KeyFile = Include(key, files) }).ToString() : entry;

    /// <returns>Its path relative to the restored catalogue.</returns>
    private static string Include(string path, Dictionary<string, string> files)
    {
        var name = $"file-{files.Count}";
        files[$"{RestoredFolder.Name}/{name}"] = File.Exists(path) ? path : throw new CatalogException($"'{path}' does not exist.");
        return name;
    }

    private static JsonObject CatalogueOf(IEnumerable<JsonObject> experts) => new() { ["experts"] = new JsonArray([.. experts]) };

    private static JsonArray ExpertsOf(JsonNode? catalogue) => Field(catalogue, "experts") as JsonArray ?? [];

    /// <summary>The values that name weights.</summary>
    private static IEnumerable<JsonNode> PlacesOf(JsonNode? expert) =>
        Texts([Field(expert, "path"), Field(expert, "draft"), Field(expert, "projector")]).Concat(AdapterPlacesOf(expert));

    private static IEnumerable<JsonNode> AdapterPlacesOf(JsonNode? expert) =>
        Texts((Field(expert, "adapters") as JsonArray ?? []).Select(adapter => Field(adapter, "path")));

    private static IEnumerable<JsonNode> Texts(IEnumerable<JsonNode?> nodes) =>
        nodes.OfType<JsonNode>().Where(node => node.GetValueKind() == JsonValueKind.String);

    private static JsonNode? Field(JsonNode? node, string name) =>
        (node as JsonObject)?.FirstOrDefault(field => field.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
}
