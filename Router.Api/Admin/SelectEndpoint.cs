using System.Text.Json;
using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Learning.Questions;
using Mesh.Pools;
using Mesh.Pools.Queueing;
using Mesh.Templates;
using Router.Api.Features.Governance.Routing;
using Router.Api.Features.Learning.Answers;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;
using Router.Api.Workers;

namespace Router.Api.Admin;

/// <summary><c>POST /mesh/select</c>: which experts would answer a text, and with which weights, by asking them for one token.</summary>
internal static class SelectEndpoint
{
    private static readonly JsonEncodedText Experts = JsonEncodedText.Encode("experts");

    public static void MapSelect(this IEndpointRouteBuilder app) =>
        app.MapPost("/mesh/select", SelectAsync).Describe<SelectRequest, SelectResponse>("Mesh", "Which experts would answer a text, and with which weights.");

    private static async Task SelectAsync(
        HttpContext context, SettingsReader reader, TokenizerSource tokenizers, ITokenLoop loop, GenerationQueue queue, MeshSessions sessions, RequestedGates gates,
        GateReader gateReader, Guide guide)
    {
        var tokenizer = tokenizers.Current;
        GenerationRequest request;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = new JsonFields(document.RootElement);
            var turns = body.Has("messages") ? ChatMessages.Read(body) : null;
            var prompt = turns is null ? tokenizer.Encode(body.RequiredText("text"), addSpecial: true) : ChatPrompt.Render(tokenizer, turns, ChatEnd.NewAnswer, variables: null);
            var wanted = body.Object("mesh") is { } mesh ? reader.ReadEnsemble(mesh) : null;
            var session = sessions.Peek(null, await gates.BringAsync(wanted, tokenizer.Fingerprint, context.RequestAborted));
            var question = GateReader.QuestionOf(turns, prompt, tokenizer);
            await gateReader.ReadAsync(session, question, context.RequestAborted);
            if (wanted is not { SkipsLearning: true })
                await guide.BeginAsync(session, QuestionReader.Read(question, false), prompt, sampling: null, context.RequestAborted);
            request = new()
            {
                Prompt = prompt.Length > 0 ? prompt : throw ApiErrors.Invalid("text", "Invalid 'text': it has no tokens.", "empty_prompt"),
                EndTokens = tokenizer.EndTokens,
                MaxTokens = 1,
                Sampling = new() { Temperature = 0 },
                Routing = session,
                Trace = true,
            };
        }
        using var turn = await queue.EnterAsync(1, context.RequestAborted);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, turn.Halted);
        await foreach (var token in loop.RunAsync(request, stop.Token))
        {
            await context.SendJsonAsync(json => Write(json, request.Prompt.Length, token.Trace!));
            return;
        }
        throw new InvalidOperationException("The token loop ended without a token.");
    }

    private static void Write(Utf8JsonWriter json, int promptTokens, TokenTrace trace)
    {
        json.WriteStartObject();
        json.WriteNumber(Names.PromptTokens, promptTokens);
        json.WriteNumber(Names.Milliseconds, Math.Round(trace.Milliseconds, 3));
        json.WriteStartArray(Experts);
        foreach (var vote in trace.Votes.OrderByDescending(v => v.Weight))
            TraceJson.WriteVote(json, vote);
        json.WriteEndArray();
        json.WriteEndObject();
    }
}
