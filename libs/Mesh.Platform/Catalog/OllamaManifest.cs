using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>A manifest in Ollama's folder, and the layers that it lists. A fault is an <see cref="InvalidDataException"/> whose message is the end of a sentence.</summary>
internal sealed partial class OllamaManifest
{
    private const string LayerType = "application/vnd.ollama.image.";
    private const int MaxLicenses = 8;

    private readonly string _folder, _path;
    private readonly byte[] _bytes;
    private readonly Content _content;

    public OllamaManifest(string folder, string path)
    {
        (_folder, _path, _bytes) = (folder, path, BytesOf(path) ?? []);
        _content = Parse<Content>(_bytes) ?? throw new InvalidDataException("its manifest is damaged or cannot be read. Pull it again.");
    }

    /// <summary>The file of its weights, then those of its adapters.</summary>
    public string[] Files() => Layers("model") is [.., var weights]
        ? [.. Layers("adapter").Prepend(weights).Select(FileOf)]
        : throw new InvalidDataException(Layers("tensor").Length > 0 ? "it is not in the GGUF format." : "it has no weights on this machine, as is usual for a cloud model.");

    /// <summary>Its file may be missing: the model still serves text.</summary>
    public string? Projector => PathOf(Layers("projector").FirstOrDefault());

    public bool HasWeights(string file) => PathOf(Layers("model").LastOrDefault()) == file;

    public ModelTag Tag(IReadOnlyList<string> names)
    {
        var bytes = (_content.Layers ?? []).Append(_content.Config).Sum(layer => Math.Clamp(layer?.Size ?? 0, 0, 1L << 42));
        var messages = Json<TagMessage?[]>("messages") ?? [];
        if (!Array.TrueForAll(messages, message => message is { Role: "system" or "user" or "assistant", Content: not null }))
            throw Damaged("messages");
        var parameters = ReadParameters(out var ignored);
        return new(names, Convert.ToHexStringLower(SHA256.HashData(_bytes)), bytes, File.GetLastWriteTimeUtc(_path))
        {
            // For a model that was made from a file, Ollama has a path here, which clients do not get.
            Parent = Layers("model")[^1].From is { } parent && ModelNameForm().IsMatch(parent) ? parent : null,
            System = Text("system"),
            Messages = [.. messages.OfType<TagMessage>()],
            Parameters = parameters,
            // With a renderer, which is code in Ollama, the template is a placeholder.
            Template = Parse<Configuration>(Optional(_content.Config))?.Renderer is { Length: > 0 } ? null : Text("template") ?? Text("prompt"),
            License = string.Join('\n', Layers("license").Take(MaxLicenses).Select(layer => Encoding.UTF8.GetString(Optional(layer)))) is { Length: > 0 } all ? all : null,
            Notes = OllamaParameters.NotesOf(ignored),
        };
    }

    private TagParameters ReadParameters(out string[] ignored)
    {
        try
        {
            return OllamaParameters.Read(Json<Dictionary<string, JsonElement>>("params") ?? [], out ignored);
        }
        catch (InvalidOperationException)
        {
            throw Damaged("params");   // a string that is no Unicode
        }
    }

    private Layer[] Layers(string type) => [.. (_content.Layers ?? []).OfType<Layer>().Where(layer => layer.MediaType == LayerType + type)];

    private string? PathOf(Layer? layer) =>
        layer?.Digest is { } digest && OllamaStore.Digest().IsMatch(digest) ? Path.Combine(_folder, "blobs", digest.Replace(':', '-')) : null;

    private string FileOf(Layer layer) => PathOf(layer) is not { } file ? throw new InvalidDataException("its manifest has an invalid digest. Pull it again.")
        : File.Exists(Links.RealPath(file)) ? file : throw new InvalidDataException($"its file '{file}' is missing. Pull it again.");

    /// <summary>For a layer that changes no answer.</summary>
    private byte[] Optional(Layer? layer) => (PathOf(layer) is { } file ? BytesOf(file) : null) ?? [];

    private byte[] Required(string type) => Layers(type) is [.., var layer] ? BytesOf(FileOf(layer)) ?? throw Damaged(type) : [];

    private string? Text(string type) => Required(type) is { Length: > 0 } bytes ? Encoding.UTF8.GetString(bytes) : null;

    private T? Json<T>(string type) where T : class => Required(type) is { Length: > 0 } bytes ? Parse<T>(bytes) ?? throw Damaged(type) : null;

    private static InvalidDataException Damaged(string type) => new($"its layer '{type}' is damaged, too large or cannot be read. Pull it again.");

    private static byte[]? BytesOf(string path)
    {
        try
        {
            // A pipe has no length, and opening it would wait.
            return new FileInfo(Links.RealPath(path)).Length > 0 ? TextFile.ReadBytes(path, TextFile.MostBytes) : [];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return null;
        }
    }

    private static T? Parse<T>(byte[] json) where T : class
    {
        try
        {
            return json.Length == 0 ? null : JsonSerializer.Deserialize<T>(json, JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    [GeneratedRegex(@"\A\w[\w./-]{0,255}:[\w.-]{1,80}\z")]
    private static partial Regex ModelNameForm();

    private sealed record Content(Layer? Config, IReadOnlyList<Layer?>? Layers);

    private sealed record Layer(string? MediaType, string? Digest, long Size, string? From);

    private sealed record Configuration(string? Renderer);
}
