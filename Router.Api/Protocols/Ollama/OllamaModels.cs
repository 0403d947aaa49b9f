using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>GET /api/tags</c>, <c>GET /api/ps</c> and <c>POST /api/show</c>. None of them loads a model.</summary>
internal sealed class OllamaModels(ModelDirectory models, Residency residency, RouterClock clock, TimeProvider time)
{
    /// <summary>Go's longest duration, which Ollama adds to the time for a model that stays loaded.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromTicks(long.MaxValue / TimeSpan.NanosecondsPerTick);

    public Task ListAsync(HttpContext context) => SendListAsync(context, json =>
    {
        var listed = new HashSet<string>();
        foreach (var model in ModelAccess.Filter(context, models.List()))
            foreach (var name in model.Aliases.Prepend(model.Name).Select(Tagged).Where(listed.Add))
            {
                var tag = ModelLookup.TagOf(model.Tags, name);
                WriteStart(json, name, model, tag,
                    tag is { Bytes: > 0 } ? tag.Bytes : FilesOf(model).Sum(card => card.Weights?.Bytes ?? card.MemoryBytes));
                WriteTexts(json, "capabilities"u8, Capabilities.Of(model));
                json.WriteEndObject();
            }
    });

    /// <summary>Experts only: an ensemble takes no memory of its own.</summary>
    public Task ListLoadedAsync(HttpContext context) => SendListAsync(context, json =>
    {
        foreach (var model in ModelAccess.Filter(context, models.List(withUnlisted: true)))
            if (model.Expert is { State: ExpertState.Ready, LoadsOnRequest: false, Model: { } card } expert)
            {
                var (name, bytes) = (models.LastNameOf(model), expert.TotalBytes);
                WriteStart(json, Tagged(name), model, ModelLookup.TagOf(model.Tags, name), bytes);
                json.WriteString("expires_at"u8, (residency.ExpiryOf(expert.Id) ?? time.GetUtcNow() + Forever).UtcDateTime);
                json.WriteNumber("size_vram"u8, VramOf(expert.Chain?.Offload ?? card.Offload, bytes));
                json.WriteNumber("context_length"u8, card.ContextLength);
                json.WriteEndObject();
            }
    });

    public async Task ShowAsync(HttpContext context)
    {
        var (name, _) = await RequestBody.ReadAsync(context, body => OllamaFields.ReadModel(body, models));
        ModelAccess.Of(context)?.Check(name);
        using var lease = await models.LeaseAsync(name, new(ModelUse.Inspect), context.RequestAborted);
        // By now the headers are read.
        var model = models.Describe(models.Find(name));
        var (tag, capabilities) = (lease.Tag, Capabilities.Of(lease, model.Sees) ?? Capabilities.Of(model));
        var (template, parameters) = (ShownSetup.Template(lease, capabilities), ShownSetup.Parameters(lease, model.ContextLength));
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString("template"u8, template);
            json.WriteString("parameters"u8, parameters);
            json.WriteString("modelfile"u8, tag is null ? Modelfile.Of(Tagged(model.Name), template, parameters) : Modelfile.Of(tag));
            WriteTag(json, tag);
            WriteDetails(json, model, tag);
            WriteInfo(json, model, lease.Tokenizer?.VocabularySize ?? 0);
            WriteTexts(json, "capabilities"u8, capabilities);
            if (model.Sees)
            {
                json.WriteStartObject("projector_info"u8);
                json.WriteBoolean("clip.has_vision_encoder"u8, true);
                json.WriteEndObject();
            }
            MemberJson.Write(json, model, models);
            json.WriteEndObject();
        });
    }

    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>Clients show "100% GPU" only where it equals the size, although a small part of every model stays in main memory.</summary>
    private static long VramOf(Offload? offload, long bytes) =>
        offload is not { GpuLayers: > 0 } ? 0 : offload.IsWhole ? bytes : Math.Min(offload.GpuBytes, bytes);

    /// <summary>Every name in Ollama's lists has a tag, and clients add this one before they look a name up there.</summary>
    private static string Tagged(string name) => name.Contains(':') ? name : $"{name}:latest";

    private static Task SendListAsync(HttpContext context, Action<Utf8JsonWriter> write) => context.SendJsonAsync(json =>
    {
        json.WriteStartObject();
        json.WriteStartArray("models"u8);
        write(json);
        json.WriteEndArray();
        json.WriteEndObject();
    });

    private void WriteStart(Utf8JsonWriter json, string name, ServedModel model, ModelTag? tag, long bytes)
    {
        json.WriteStartObject();
        json.WriteString("name"u8, name);
        json.WriteString(Names.Model, name);
        json.WriteNumber("size"u8, bytes);
        // It changes with the experts and their files. Hashing the files themselves would take minutes.
        json.WriteString("digest"u8, tag?.Digest ?? Digest(string.Join('|', model.Members.Select(e => $"{e.Id}={e.Model?.Weights?.Id}").Prepend(model.Name))));
        WriteDetails(json, model, tag);
    }

    private void WriteDetails(Utf8JsonWriter json, ServedModel model, ModelTag? tag)
    {
        var (files, architectures) = (FilesOf(model), ArchitecturesOf(model));
        var modified = tag?.Modified ?? files.Select(card => card.Weights?.Modified).Where(at => at != DateTimeOffset.UnixEpoch).Max()
            ?? DateTimeOffset.FromUnixTimeSeconds(clock.StartedUnixSeconds);
        json.WriteString("modified_at"u8, modified.UtcDateTime);
        json.WriteStartObject("details"u8);
        json.WriteString("parent_model"u8, tag?.Parent ?? "");
        json.WriteString("format"u8, "gguf");
        json.WriteString("family"u8, architectures[0]);
        WriteTexts(json, "families"u8, architectures);
        json.WriteString("parameter_size"u8, Short(ParametersOf(model)));
        json.WriteString("quantization_level"u8, files.FirstOrDefault()?.Weights?.Quantization is { Length: > 0 } level ? level : "unknown");
        if (model.ContextLength is { } length)
            json.WriteNumber("context_length"u8, length);
        if (files is [{ Weights.Width: > 0 and var width }, ..])
            json.WriteNumber("embedding_length"u8, width);
        json.WriteEndObject();
    }

    private static void WriteTag(Utf8JsonWriter json, ModelTag? tag)
    {
        // Some clients need this to be a string.
        json.WriteString("license"u8, tag?.License ?? "");
        if (tag?.System is { } system)
            json.WriteString("system"u8, system);
        if (tag is not { Messages.Count: > 0 })
            return;
        json.WriteStartArray("messages"u8);
        foreach (var message in tag.Messages)
        {
            json.WriteStartObject();
            json.WriteString("role"u8, message.Role);
            json.WriteString("content"u8, message.Content);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    /// <summary>Under the keys of a GGUF header. The context is the one that is served, since clients fill it.</summary>
    private static void WriteInfo(Utf8JsonWriter json, ServedModel model, int vocabularySize)
    {
        var (architecture, first) = (ArchitecturesOf(model)[0], FilesOf(model).FirstOrDefault());
        json.WriteStartObject("model_info"u8);
        json.WriteString("general.architecture"u8, architecture);
        json.WriteString("general.basename"u8, model.Name);
        json.WriteNumber("general.parameter_count"u8, ParametersOf(model));
        if (first?.Details?.FileType is { } type)
            json.WriteNumber("general.file_type"u8, type);
        json.WriteNumber($"{architecture}.context_length", model.ContextLength ?? 0);
        (string Key, long? Value)[] sizes =
        [
            ("embedding_length", first?.Weights?.Width), ("vocab_size", vocabularySize), ("block_count", first?.Details?.Layers),
            ("feed_forward_length", first?.Details?.FeedForward), ("attention.head_count", first?.Details?.Heads), ("attention.head_count_kv", first?.Details?.KvHeads),
        ];
        foreach (var (key, value) in sizes)
            if (value is > 0 and var size)
                json.WriteNumber($"{architecture}.{key}", size);
        json.WriteEndObject();
    }

    private static void WriteTexts(Utf8JsonWriter json, ReadOnlySpan<byte> name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }

    /// <summary>A card for each file: experts with adapters share one.</summary>
    private static List<ModelCard> FilesOf(ServedModel model) => [.. model.Members.Select(e => e.Model).OfType<ModelCard>().DistinctBy(card => card.Weights?.Id ?? card.ModelPath)];

    private static long ParametersOf(ServedModel model) => FilesOf(model).Sum(card => card.Parameters);

    private static List<string> ArchitecturesOf(ServedModel model) =>
        [.. FilesOf(model).Select(card => card.Weights?.Architecture).OfType<string>().Distinct().DefaultIfEmpty("unknown")];

    private static string Short(long count) => count switch
    {
        >= 1_000_000_000 => (count / 1e9).ToString("0.0B", CultureInfo.InvariantCulture),
        >= 1_000_000 => (count / 1e6).ToString("0.00M", CultureInfo.InvariantCulture),
        _ => (count / 1e3).ToString("0K", CultureInfo.InvariantCulture),
    };
}
