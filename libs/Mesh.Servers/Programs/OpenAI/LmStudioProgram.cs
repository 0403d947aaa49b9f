using System.Text.Json;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <param name="isOld">Before 0.4, LM Studio has only <c>/api/v0</c>.</param>
internal sealed class LmStudioProgram(ServerHttp http, bool isOld) : CompatibleProgram(http, OptionTable.LmStudio, "LM Studio")
{
    protected override string[] ReasoningFields => ["reasoning_content"];

    public override async Task<IReadOnlyList<KnownModel>> ListAsync(CancellationToken cancellationToken) => isOld
        ? [.. (await Http.GetAsync("api/v0/models", cancellationToken)).At("data").Models().Select(ReadOld)]
        : [.. (await Http.GetAsync("api/v1/models", cancellationToken)).At("models").Models().Select(Read)];

    public override Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        var parser = Prepare(request, model.Listed, takesEffort: false);
        Refuse.TrailingAssistant(request);
        Refuse.If(request.Suffix is { Length: > 0 }, "suffix");
        Refuse.If(request.Thinks() == true && model is StudioModel { Listed.Reasons: true, IsReasoningOff: true }, Refusals.Thinking, advice: "Turn reasoning on in LM Studio");
        var body = BodyOf(request, model.Listed, request.Schema is null ? null : SchemaSupport.Read(request, Refuse));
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
        return new StudioModel(model, [.. instances.Items().Select(instance => instance.At("id").Text())], can.At("reasoning").At("default").Text() == "off");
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

    private sealed record StudioModel(ServerModel Listed, string[] Instances, bool IsReasoningOff) : KnownModel(Listed);
}
