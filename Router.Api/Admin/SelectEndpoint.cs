using System.Text.Json;
using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Admin;

/// <summary><c>POST /mesh/select</c>: which experts would answer a text, and with which weights, by asking them for one token.</summary>
internal static class SelectEndpoint
{
    private static readonly JsonEncodedText Experts = JsonEncodedText.Encode("experts");

    public static void MapSelect(this IEndpointRouteBuilder app) =>
        app.MapPost("/mesh/select", SelectAsync).Describe<SelectRequest, SelectResponse>("Mesh", "Shows which experts would answer a text, and with which weights.");

    private static async Task SelectAsync(HttpContext context, SettingsReader reader, Responder responder) =>
        await responder.AnswerAsync(context, await RequestBody.ReadAsync(context, body => Read(body, reader)), new SelectFormat());

    private static AnswerRequest Read(in JsonFields body, SettingsReader reader) => new(
        "select-",
        body.Has("messages") ? new AnswerInput.Chat("messages", ChatMessages.Read(body)) : new AnswerInput.Text("text", [RawText.Of("text", body.RequiredText("text"))]),
        new()
        {
            Model = reader.ReadModel(body),
            Kind = RequestKind.Preview,
            Ensemble = body.Object("mesh") is { } mesh ? SettingsReader.ReadEnsemble(mesh) : null,
            MaxTokens = 1,
            Sampling = new() { Temperature = 0 },
            Trace = true,
        });

    private sealed class SelectFormat : AnswerFormat
    {
        public override void WriteWhole(Utf8JsonWriter json, Completion completion)
        {
            var trace = completion.Choices[0].Tokens[0].Event.Trace!;
            json.WriteStartObject();
            json.WriteNumber(Names.PromptTokens, completion.PromptTokens);
            json.WriteNumber(Names.Milliseconds, Math.Round(trace.Milliseconds, 3));
            json.WriteStartArray(Experts);
            foreach (var vote in trace.Votes.OrderByDescending(v => v.Weight))
                TraceJson.WriteVote(json, vote);
            json.WriteEndArray();
            json.WriteEndObject();
        }
    }
}
