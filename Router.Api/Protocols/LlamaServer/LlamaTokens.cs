using System.Text.Json;
using System.Text.Unicode;
using Mesh.Pools;
using Mesh.Templates;
using Router.Api.Http.Json;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server's <c>/tokenize</c> and <c>/detokenize</c>.</summary>
internal static class LlamaTokens
{
    public static async Task TokenizeAsync(HttpContext context, SettingsReader reader, ModelDirectory models)
    {
        int[] tokens;
        bool withPieces;
        ITokenizer tokenizer;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = IgnoredFields.Watch(document);
            using var model = await models.LeaseAsync(reader.ReadModel(body), new(ModelUse.Inspect), context.RequestAborted);
            tokenizer = model.RequireTokenizer();
            withPieces = body.Flag("with_pieces");
            var text = body.TryGet("content", out var content) ? LlamaPrompts.ReadOne(content, "content") : new("content", [("", 0)]);
            tokens = (text with { ReadsMarkup = body.Flag("parse_special", otherwise: true) }).Encode(tokenizer, body.Flag("add_special"));
            IgnoredFields.Warn(context, body);
        }
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteStartArray(Names.Tokens);
            foreach (var token in tokens)
                if (withPieces)
                    WritePiece(json, tokenizer, token);
                else
                    json.WriteNumberValue(token);
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    public static async Task DetokenizeAsync(HttpContext context, SettingsReader reader, ModelDirectory models)
    {
        string text;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = IgnoredFields.Watch(document);
            using var model = await models.LeaseAsync(reader.ReadModel(body), new(ModelUse.Inspect), context.RequestAborted);
            var tokenizer = model.RequireTokenizer();
            text = body.Array("tokens", TokenIds.Max) is { } tokens ? tokenizer.DecodeWhole(TokenIds.Read(tokens, "tokens", tokenizer.VocabularySize)) : "";
            IgnoredFields.Warn(context, body);
        }
        await context.SendJsonAsync(json =>
        {
            json.WriteStartObject();
            json.WriteString(Names.Content, text);
            json.WriteEndObject();
        });
    }

    /// <summary>As text, or as bytes where they are no whole character.</summary>
    private static void WritePiece(Utf8JsonWriter json, ITokenizer tokenizer, int token)
    {
        json.WriteStartObject();
        json.WriteNumber(Names.Id, token);
        var piece = tokenizer.Piece(token);
        if (piece.IsEmpty)
            json.WriteString("piece"u8, tokenizer.DecodeWhole([token]));
        else if (Utf8.IsValid(piece))
            json.WriteString("piece"u8, piece);
        else
        {
            json.WriteStartArray("piece"u8);
            foreach (var next in piece)
                json.WriteNumberValue(next);
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }
}
