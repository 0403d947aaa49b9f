using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Pools.Memory;
using Mesh.Serving.Requests;
using Router.Api.Http;
using Router.Api.Http.Json;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>GET /api/tags</c>, <c>GET /api/ps</c> and <c>POST /api/show</c>. None of them loads a model.</summary>
internal sealed class OllamaModels(ModelDirectory models, Residency residency, RouterClock clock, TimeProvider time)
{
    /// <summary>Go's longest duration, which Ollama adds to the time for a model that stays loaded.</summary>
    private static readonly TimeSpan Forever = TimeSpan.FromTicks(long.MaxValue / TimeSpan.NanosecondsPerTick);

    public Task ListAsync(HttpContext context) => SendListAsync(context, json =>
    {
        foreach (var model in models.List())
            foreach (var name in model.Aliases.Prepend(model.Name).Select(Tagged).Distinct())
            {
                WriteStart(json, name, model, FilesOf(model).Sum(card => card.Weights?.Bytes ?? card.MemoryBytes));
                json.WriteEndObject();
            }
    });

    /// <summary>Experts only: an ensemble takes no memory of its own.</summary>
    public Task ListLoadedAsync(HttpContext context) => SendListAsync(context, json =>
    {
        foreach (var model in models.List())
            if (model.Expert is { State: ExpertState.Ready, Model: { } card } expert)
            {
                var bytes = Math.Max(expert.UsedBytes, card.MemoryBytes);
                WriteStart(json, Tagged(model.Name), model, bytes);
                json.WriteString("expires_at"u8, (residency.ExpiryOf(expert.Id) ?? time.GetUtcNow() + Forever).UtcDateTime);
                json.WriteNumber("size_vram"u8, VramOf(card.Offload, bytes));
                json.WriteNumber("context_length"u8, card.ContextLength);
                json.WriteEndObject();
            }
    });

    public async Task ShowAsync(HttpContext context)
    {
        var (name, _) = await RequestBody.ReadAsync(context, body => OllamaFields.ReadModel(body, models));
        using var lease = await models.LeaseAsync(name, new(ModelUse.Inspect), context.RequestAborted);
        // By now the headers are read.
        var model = models.Describe(models.Find(name));
        var (architecture, capabilities) = (ArchitecturesOf(model)[0], Capabilities.Of(lease));
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString("template"u8, lease.Card?.EmbeddingsOnly == true ? "" : lease.Tokenizer.ChatTemplate);
            // The mesh has none of these, and some clients need them to be strings.
            foreach (var absent in (string[])["license", "modelfile"])
                json.WriteString(absent, "");
            json.WriteString("parameters"u8, OllamaOptions.Describe(SamplingDefaults.Of(lease)));
            WriteDetails(json, model);
            json.WriteStartObject("model_info"u8);
            json.WriteString("general.architecture"u8, architecture);
            json.WriteString("general.basename"u8, model.Name);
            json.WriteNumber("general.parameter_count"u8, ParametersOf(model));
            json.WriteNumber($"{architecture}.context_length", model.ContextLength ?? 0);
            if (FilesOf(model) is [{ Weights.Width: > 0 and var width }, ..])
                json.WriteNumber($"{architecture}.embedding_length", width);
            json.WriteNumber($"{architecture}.vocab_size", lease.Tokenizer.VocabularySize);
            json.WriteEndObject();
            WriteTexts(json, "capabilities"u8, capabilities);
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

    private void WriteStart(Utf8JsonWriter json, string name, ServedModel model, long bytes)
    {
        json.WriteStartObject();
        json.WriteString("name"u8, name);
        json.WriteString(Names.Model, name);
        json.WriteNumber("size"u8, bytes);
        // It changes with the experts and their files. Hashing the files themselves would take minutes.
        json.WriteString("digest"u8, Digest(string.Join('|', model.Members.Select(e => $"{e.Id}={e.Model?.Weights?.Id}").Prepend(model.Name))));
        WriteDetails(json, model);
    }

    private void WriteDetails(Utf8JsonWriter json, ServedModel model)
    {
        var (files, architectures) = (FilesOf(model), ArchitecturesOf(model));
        json.WriteString("modified_at"u8, (files.Max(card => card.Weights?.Modified) ?? DateTimeOffset.FromUnixTimeSeconds(clock.StartedUnixSeconds)).UtcDateTime);
        json.WriteStartObject("details"u8);
        json.WriteString("parent_model"u8, "");
        json.WriteString("format"u8, "gguf");
        json.WriteString("family"u8, architectures[0]);
        WriteTexts(json, "families"u8, architectures);
        json.WriteString("parameter_size"u8, Short(ParametersOf(model)));
        json.WriteString("quantization_level"u8, files.FirstOrDefault()?.Weights?.Quantization is { Length: > 0 } level ? level : "unknown");
        if (model.ContextLength is { } length)
            json.WriteNumber("context_length"u8, length);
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
