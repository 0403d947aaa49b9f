using System.Collections.Concurrent;
using System.Text.Json;
using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.Ollama;

/// <param name="Stops">The model's own. A request's stops would replace them.</param>
/// <param name="HasParser">Ollama reads its answers with code for that family, and not by its template.</param>
/// <param name="HasRenderer">The same for its prompts.</param>
internal sealed record OllamaModel(ServerModel Listed, string[] Stops, bool Fills, bool HasParser, bool HasRenderer, bool HasProjector, bool IsGguf) : KnownModel(Listed)
{
    public bool IsHarmony => Listed.Architecture is "gptoss" or "gpt-oss";
}

/// <summary>Lists Ollama's local models. It asks for the details once for each digest.</summary>
internal sealed class OllamaModels(ServerHttp http)
{
    private const int MaxStops = 64;
    private readonly ConcurrentDictionary<string, OllamaModel?> _shown = [];

    public async Task<IReadOnlyList<KnownModel>> ListAsync(CancellationToken cancellationToken)
    {
        // A cloud model would send the prompt to ollama.com.
        var tags = (await http.GetAsync("api/tags", cancellationToken)).At("models").Models().Where(tag => tag.At("remote_host").Text().Length == 0).ToArray();
        var running = (await http.GetAsync("api/ps", cancellationToken)).At("models").Models().ToLookup(DigestOf);
        foreach (var gone in _shown.Keys.Except(tags.Select(DigestOf)))
            _shown.TryRemove(gone, out _);
        var models = new List<KnownModel>();
        foreach (var tag in tags)
        {
            var (name, digest) = (tag.At("name").Text(), DigestOf(tag));
            // One model that is broken, or was just deleted, does not hide the others.
            if (!_shown.TryGetValue(digest, out var model)
                && await http.AskAsync("api/show", new() { ["model"] = name }, cancellationToken) is { Status: not (400 or 404 or 500) } reply)
                _shown[digest] = model = Read(reply.Expect());
            if (model is null)
                continue;
            var loaded = running[digest].FirstOrDefault();
            var context = loaded.Exists() ? loaded.At("context_length").Int() : model.Listed.ContextLength;
            models.Add(model with { Listed = model.Listed with { Name = name, Bytes = tag.At("size").Long(), IsLoaded = loaded.Exists(), ContextLength = context } });
        }
        return models;
    }

    private static string DigestOf(JsonElement entry) => entry.At("digest").Text() is { Length: > 0 } digest ? digest : entry.At("name").Text();

    /// <summary>Null for a model that neither writes nor embeds here.</summary>
    private static OllamaModel? Read(JsonElement shown)
    {
        var (can, details) = (shown.At("capabilities"), shown.At("details"));
        if (shown.At("remote_host").Text().Length > 0 || (can.Exists() && !can.Has("completion") && !can.Has("embedding")))
            return null;
        var parameters = shown.At("parameters").Text().Split('\n').Select(line => line.Split(' ', 2, StringSplitOptions.TrimEntries)).ToLookup(pair => pair[0], pair => pair[^1]);
        var model = new ServerModel("")
        {
            ContextLength = int.TryParse(parameters["num_ctx"].FirstOrDefault(), out var context) ? context : 0,
            Parameters = shown.At("model_info").At("general.parameter_count").Long(),
            Architecture = details.At("family").Text(),
            Quantization = details.At("quantization_level").Text(),
            EmbeddingsOnly = can.Has("embedding") && !can.Has("completion"),
            Sees = can.Has("vision"),
            CallsTools = can.Has("tools"),
            Reasons = can.Has("thinking"),
        };
        return new(model, [.. parameters["stop"].Take(MaxStops).Select(Unquote)], can.Has("insert"), Has("PARSER"), Has("RENDERER"),
            shown.At("projector_info").Exists(), details.At("format").Text() != "safetensors");

        bool Has(string command) => shown.At("modelfile").Text().Contains($"\n{command} ", StringComparison.Ordinal);
    }

    private static string Unquote(string text)
    {
        try
        {
            return JsonElement.Parse(text).ToString();
        }
        catch (JsonException)
        {
            return text.Trim('"');
        }
    }
}
