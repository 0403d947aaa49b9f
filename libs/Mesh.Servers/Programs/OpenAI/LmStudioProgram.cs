using System.Text.Json;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <param name="isOld">Before 0.4, LM Studio has only <c>/api/v0</c>, and ignores a reasoning effort.</param>
internal sealed class LmStudioProgram(ServerHttp http, bool isOld) : CompatibleProgram(http, OptionTable.LmStudio, "LM Studio")
{
    /// <summary>A client that only turns reasoning on gets the first that the model has.</summary>
    private static readonly string[] Levels = ["medium", "high", "low", "minimal", "xhigh", "max"];

    protected override string[] ReasoningFields => ["reasoning_content"];

    public override async Task<IReadOnlyList<KnownModel>> ListAsync(CancellationToken cancellationToken) => isOld
        ? [.. (await Http.GetAsync("api/v0/models", cancellationToken)).At("data").Models().Select(ReadOld)]
        : [.. (await Http.GetAsync("api/v1/models", cancellationToken)).At("models").Models().Select(Read)];

    public override Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        var parser = Prepare(request, model.Listed, takesEffort: !isOld);
        Refuse.TrailingAssistant(request);
        Refuse.If(request.Suffix is { Length: > 0 }, "suffix");
        var body = BodyOf(request, model.Listed, request.Schema is null ? null : SchemaSupport.Read(request, Refuse));
        if (request.Prompt is null && model is StudioModel known && EffortOf(request, known) is { } effort)
            body[Refusals.Effort] = effort;
        if (request.KeepAlive is { Ticks: >= 0 } time)
            body["ttl"] = Math.Max(1, (long)time.TotalSeconds);
        return Http.OpenAsync(PathOf(request), body, parser, cancellationToken);
    }

    public override async Task UnloadAsync(KnownModel model, CancellationToken cancellationToken)
    {
        if (model is not StudioModel known)
            await base.UnloadAsync(model, cancellationToken);
        else
            foreach (var instance in known.Instances)
                await Http.PostAsync("api/v1/models/unload", new() { ["instance_id"] = instance }, "model", cancellationToken);
    }

    /// <summary>"none" turns reasoning off, and any level turns it on.</summary>
    private string? EffortOf(ServerRequest request, StudioModel model)
    {
        if (request.Thinks() == false)
            return "none";
        if (request.Effort() is not { } effort)
            return request.Thinks() == true && model.IsReasoningOff ? model.Efforts.FirstOrDefault("medium") : null;
        // It would take another level, and say so only in its log.
        Refuse.If(model.Efforts.Length > 0 && !model.Efforts.Contains(effort), Refusals.Effort,
            advice: $"Set it to '{string.Join("' or '", model.Efforts)}'");
        return effort;
    }

    private static KnownModel Read(JsonElement entry)
    {
        var (instances, can) = (entry.At("loaded_instances"), entry.At("capabilities"));
        var model = new ServerModel(entry.At("key").Text())
        {
            IsLoaded = instances.First().Exists(),
            ContextLength = instances.First().At("config").At("context_length").Int(),
            Slots = instances.First().At("config").At("parallel").Int(),
            Bytes = entry.At("size_bytes").Long(),
            Architecture = entry.At("architecture").Text(),
            Quantization = entry.At("quantization").At("name").Text(),
            EmbeddingsOnly = entry.At("type").Text() == "embedding",
            Sees = can.At("vision").Flag(),
            // It has a format of its own for models that were not trained for tools.
            CallsTools = entry.At("type").Text() != "embedding",
            Reasons = can.At("reasoning").Exists(),
        };
        return new StudioModel(model, [.. instances.Items().Select(instance => instance.At("id").Text())],
            can.At("reasoning").At("default").Text() == "off",
            [.. Levels.Where(level => can.At("reasoning").At("allowed_options").Has(level))]);
    }

    private static KnownModel ReadOld(JsonElement entry) => new(new ServerModel(entry.At("id").Text())
    {
        IsLoaded = entry.At("state").Text() == "loaded",
        ContextLength = entry.At("loaded_context_length").Int(),
        Architecture = entry.At("arch").Text(),
        Quantization = entry.At("quantization").Text(),
        EmbeddingsOnly = entry.At("type").Text() == "embeddings",
        Sees = entry.At("type").Text() == "vlm",
        CallsTools = entry.At("type").Text() != "embeddings",
    });

    /// <param name="Efforts">Empty if its reasoning has no levels.</param>
    private sealed record StudioModel(ServerModel Listed, string[] Instances, bool IsReasoningOff, string[] Efforts) : KnownModel(Listed);
}
