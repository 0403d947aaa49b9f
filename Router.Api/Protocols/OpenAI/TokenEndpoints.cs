using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Chat;
using Mesh.Chat.Text;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI;

/// <summary><c>POST /v1/tokenize</c> and <c>/v1/detokenize</c>: a model's tokenizer for clients that count or cut.</summary>
internal static class TokenEndpoints
{
    private static readonly JsonEncodedText Count = JsonEncodedText.Encode("count"), Pieces = JsonEncodedText.Encode("pieces");

    public static void MapTokens(this IEndpointRouteBuilder app)
    {
        app.MapPost("/v1/tokenize", TokenizeAsync).Describe<TokenizeRequest, TokenizeResponse>("Tokens", "Converts a text or a conversation to tokens.");
        app.MapPost("/v1/detokenize", DetokenizeAsync).Describe<DetokenizeRequest, DetokenizeResponse>("Tokens", "Converts tokens to text.");
    }

    /// <summary><c>{"text": ...}</c> or <c>{"messages": [...]}</c>.</summary>
    private static async Task TokenizeAsync(HttpContext context, ModelDirectory models, AnswerPlanner planner)
    {
        int[] tokens;
        bool pieces;
        ITokenizer tokenizer;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = IgnoredFields.Watch(document);
            var (turns, needs) = (body.Has("messages") ? ChatMessages.Read(body) : [], new ModelNeeds(ModelUse.Inspect));
            turns = await CountedTurns.ExpandAsync(context, body, turns);
            if (turns.Any(turn => turn.Images.Count > 0))
                needs = needs with { HasImages = true, OwnMachines = OwnMachines.AreDemanded(body, context.Request) };
            ModelAccess.Of(context)?.Check(body.Text("model", 256));
            using var model = await models.LeaseAsync(body.Text("model", 256), needs, context.RequestAborted);
            tokenizer = model.RequireTokenizer();
            pieces = body.Flag("with_pieces");
            tokens = body.Has("messages")
                ? EncodeChat(model, await planner.TokenizeImagesAsync(turns, model, context.Origin, context.RequestAborted), body)
                : tokenizer.Encode(body.RequiredText("text"), body.Flag("add_special"), Switches.Read(body, "parse_special") ?? false);
            IgnoredFields.Warn(context, body);
        }
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteNumber(Count, tokens.Length);
            // The cells of an image count, but have no ids that a client could use.
            tokens = Array.FindAll(tokens, token => !ImageCells.IsCell(token));
            json.WriteStartArray(Names.Tokens);
            foreach (var token in tokens)
                json.WriteNumberValue(token);
            json.WriteEndArray();
            if (pieces)
                WritePieces(json, tokenizer, tokens);
            json.WriteEndObject();
        });
    }

    private static int[] EncodeChat(ModelLease model, IReadOnlyList<ChatTurn> turns, in JsonFields body) =>
        ChatPrompt.Render(model.RequireTokenizer(), TagDefaults.Turns(turns, model), ChatMessages.ReadEnd(body, turns),
            ThinkingDefaults.Apply(new(Template: TemplateVariables.Read(body)), model).Template, ToolSet.Read(body));

    private static void WritePieces(Utf8JsonWriter json, ITokenizer tokenizer, int[] tokens)
    {
        json.WriteStartArray(Pieces);
        foreach (var token in tokens)
            json.WriteStringValue(LogProbabilityJson.Spell(tokenizer.Piece(token)));
        json.WriteEndArray();
    }

    private static async Task DetokenizeAsync(HttpContext context, ModelDirectory models, ExpertDirectory experts)
    {
        using var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted);
        var body = IgnoredFields.Watch(document);
        // Clients rely on this route to take any name, and to use the default tokenizer for one that it does not know.
        var name = body.TryGet("model", out var given) && given.ValueKind == JsonValueKind.String ? JsonFields.TextOf(given, "model") : null;
        ModelAccess.Of(context)?.Check(name is null || experts.Named(name) is null ? null : name);
        using var model = await models.LeaseAsync(name is null || experts.Named(name) is null ? null : name, new(ModelUse.Inspect), context.RequestAborted);
        var tokenizer = model.RequireTokenizer();
        var tokens = TokenIds.Read(body.Array("tokens", TokenIds.Max) ?? throw ApiErrors.Missing("tokens"), "tokens", tokenizer.VocabularySize);
        IgnoredFields.Warn(context, body);
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString(Names.Text, tokenizer.Decode(tokens));
            json.WriteEndObject();
        });
    }
}
