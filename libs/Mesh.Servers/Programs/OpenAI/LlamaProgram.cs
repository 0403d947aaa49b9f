using System.Text.Json.Nodes;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

internal sealed class LlamaProgram(ServerHttp http) : OpenAIProgram(http, OptionTable.LlamaServer, "llama-server")
{
    private readonly LlamaModels _models = new(http);

    public override Task<IReadOnlyList<KnownModel>> ListAsync(CancellationToken cancellationToken) => _models.ListAsync(ModelOf, cancellationToken);

    public override Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken) =>
        CountAtAsync("v1/chat/completions/input_tokens", "input_tokens", request, cancellationToken);

    public override async Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        // This loads the model, as the request would.
        if (model is LlamaModel known && !known.Props.Exists())
            model = known.With(await Http.GetAsync(LlamaModels.PropsPath(request.Model), cancellationToken));
        RefuseCommon(request, model.Listed);
        Refuse.TrailingAssistant(request);
        Refuse.If(request.Tools.Count > 0 && !model.Listed.CallsTools, "tools", "show tools to a model whose template has none");
        Refuse.If(request.Tools.Count > 0 && request.LogProbabilities is not null, "logprobs", "list them together with tools");
        var schema = request.Schema is null ? null : SchemaSupport.Read(request, Refuse);
        var body = BodyOf(request, model.Listed, request.Prompt is null ? schema : null);
        AddTemplateFields(body, request);
        if (request.Prompt is not null && schema is not null)
            body["json_schema"] = schema;
        if (request.Grammar is not null)
            body["grammar"] = request.Grammar;
        if (request.ReasoningBudget is { } budget)
            body["thinking_budget_tokens"] = budget;
        if (request.WantsEarlyUsage)
            body["timings_per_token"] = true;
        if (request.Continues)
            await PrepareToContinueAsync(request, body, cancellationToken);
        var fills = body.Remove("suffix");
        if (fills)
            (body["input_prefix"], body["input_suffix"], body["prompt"]) = (request.Prompt, request.Suffix, "");
        return await Http.OpenAsync(fills ? "infill" : PathOf(request), body, new ChunkParser(request) { HoldsCalls = false }, cancellationToken);
    }

    public override Task UnloadAsync(KnownModel model, CancellationToken cancellationToken) =>
        !model.Listed.IsLoaded ? Task.CompletedTask
        : model is LlamaModel { IsRouted: true } ? Http.PostAsync("models/unload", new() { ["model"] = model.Listed.Name }, "model", cancellationToken)
        : base.UnloadAsync(model, cancellationToken);

    /// <summary>The prompt must be that of a new answer, followed by the text. Whether it is depends on the build, its options and the template.</summary>
    private async Task PrepareToContinueAsync(ServerRequest request, JsonObject body, CancellationToken cancellationToken)
    {
        var (text, last) = (request.Messages[^1].Texts[0], request.Messages.Count - 1);
        // It trims a plain string, but not a part.
        body["messages"]![last]!["content"] = new JsonArray(ChatMessages.TextPart(text));
        var fresh = body.DeepClone().AsObject();
        fresh["messages"]!.AsArray().RemoveAt(last);
        (fresh["continue_final_message"], fresh["add_generation_prompt"]) = (false, true);
        Refuse.ContinuingIf(await RenderAsync(body) != await RenderAsync(fresh) + text, "a text exactly with this model's template and reasoning");

        async Task<string> RenderAsync(JsonObject chat) => (await Http.PostAsync("apply-template", chat, "messages", cancellationToken)).At("prompt").Text();
    }
}
