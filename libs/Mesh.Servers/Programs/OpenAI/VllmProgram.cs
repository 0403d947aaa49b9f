using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

internal sealed class VllmProgram(ServerHttp http) : OpenAIProgram(http, OptionTable.Vllm, "vLLM")
{
    /// <summary>The field was renamed, and each version ignores the name that it does not know.</summary>
    protected override string[] ReasoningFields => ["reasoning", "reasoning_content"];

    public override Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken) =>
        CountAtAsync("tokenize", "count", request, cancellationToken);

    public override async Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        RefuseCommon(request, model.Listed);
        Refuse.If(request.Suffix is { Length: > 0 }, "suffix");
        // Many templates trim a message.
        Refuse.ContinuingIf(request is { Continues: true, Messages: [.., { Texts: [var text] }] } && text != text.Trim(), "a text that begins or ends with white space");
        var body = BodyOf(request, model.Listed, request.Schema is null ? null : SchemaSupport.Read(request, Refuse, isVllm: true));
        AddSharedFields(body, request);
        if (request.Grammar is not null)
            (body["structured_outputs"], body["guided_grammar"]) = (new JsonObject { ["grammar"] = request.Grammar }, request.Grammar);
        if (request.ReasoningBudget == 0 || request.LimitsReasoning())
            body["thinking_token_budget"] = request.ReasoningBudget;
        var parser = new ChunkParser(request) { IsSalted = true };
        while (true)
            try
            {
                return await OpenWithinRoomAsync(request, model.Listed, body, parser, cancellationToken);
            }
            catch (ApiException fault) when (Refuses(fault, "thinking_token_budget"))
            {
                // It was not started for reasoning. That matters only if the model reasons.
                body.Remove("thinking_token_budget");
                parser.Check = Refuse.BeyondBudget(request);
            }
            catch (ApiException fault) when (Refuses(fault, "cache_salt"))
            {
                // Its engine V0 has one cache for all.
                body.Remove("cache_salt");
                parser.IsSalted = false;
            }

        bool Refuses(ApiException fault, string field) => fault.Message.Contains(field, StringComparison.Ordinal) && body.ContainsKey(field);
    }

    /// <summary>The fields that SGLang has too.</summary>
    public static void AddSharedFields(JsonObject body, ServerRequest request)
    {
        AddTemplateFields(body, request);
        AddCacheSalt(body, request);
        if (body.Remove("repeat_penalty", out var penalty))
            body["repetition_penalty"] = penalty;
        if (OptionTable.Number(body["top_k"]) == 0)
            body["top_k"] = -1;
        // gpt-oss has no template there.
        if (request.Effort() is "low" or "medium" or "high")
            body[Refusals.Effort] = request.Effort();
        if (request.WantsEarlyUsage)
            body["stream_options"]!["continuous_usage_stats"] = true;
    }
}
