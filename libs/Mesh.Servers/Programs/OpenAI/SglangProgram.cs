using System.Text.Json.Nodes;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

internal sealed class SglangProgram(ServerHttp http) : OpenAIProgram(http, OptionTable.Vllm, "SGLang")
{
    protected override bool Ranks => false;

    public override Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        RefuseCommon(request, model.Listed);
        // It would show that message to the model as the user's.
        Refuse.TrailingAssistant(request);
        // It ignores a suffix unless it was started with a template for that.
        Refuse.If(request.Suffix is { Length: > 0 }, "suffix");
        var body = BodyOf(request, model.Listed, request.Schema is null ? null : SchemaSupport.Read(request, Refuse, isVllm: true));
        VllmProgram.AddSharedFields(body, request);
        body.Remove("add_generation_prompt");
        if (request.Grammar is not null)
            body["ebnf"] = request.Grammar;
        // With only the adapter's name as the model, its parent would answer.
        if (model is Adapter)
            body["lora_path"] = request.Model;
        if (request.Thinks() is { } thinks)
        {
            var variables = body["chat_template_kwargs"] ??= new JsonObject();
            variables[Refusals.Thinking] = thinks;
            // DeepSeek's name for it.
            variables["thinking"] ??= thinks;
        }
        var check = request.Thinks() == false ? Refuse.AnyReasoning(Refusals.Thinking) : Refuse.BeyondBudget(request);
        // Some of its releases take the salt and ignore it, so the parser does not count on that.
        return OpenWithinRoomAsync(request, model.Listed, body, new(request) { Check = check }, cancellationToken);
    }
}
