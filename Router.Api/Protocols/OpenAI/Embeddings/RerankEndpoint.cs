using System.Numerics.Tensors;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Chat.Text;
using Mesh.Contracts.Requests;
using Mesh.Features.Embeddings;
using Mesh.Pools;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Embeddings;

/// <summary>
/// <c>POST /v1/rerank</c>, as Jina, Cohere and vLLM have it: documents by the cosine of their vectors with the query's. The score is <c>(1 + cosine) / 2</c>, 0 to 1.
/// A reranker reads each document together with the query and scores it itself.
/// A request with <c>texts</c> in place of <c>documents</c> has the form of Text Embeddings Inference (TEI), which llama-server takes too. Its answer is a bare array.
/// </summary>
internal static class RerankEndpoint
{
    private const int MaxDocuments = 2048;

    public static void MapRerank(this IEndpointRouteBuilder app) =>
        app.MapPost("/v1/rerank", RankAsync).Describe<RerankRequest, RerankResponse>("Mesh", "Ranks documents by relevance to a query, best first.");

    private static async Task RankAsync(HttpContext context, SettingsReader reader, ModelCalls calls, AnswerBuffers buffers)
    {
        string name, query, field;
        string[] documents;
        int most;
        ModelNeeds needs;
        TextCut? cut;
        bool repeat, isTei, raw;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = IgnoredFields.Watch(document);
            (name, needs) = (reader.ReadModel(body), SettingsReader.ReadNeeds(ModelUse.Rank, body, context.Request));
            query = body.RequiredText("query");
            isTei = body.Has("texts") && !body.Has("documents");
            field = isTei ? "texts" : "documents";
            documents = [.. (body.Array(field, MaxDocuments, minimum: 1) ?? throw ApiErrors.Missing(field)).EnumerateArray().Select((text, i) => Read(text, $"{field}[{i}]"))];
            // The second name is Voyage's.
            most = (int?)body.Integer("top_n", 1, int.MaxValue)
                ?? (IgnoredFields.Count(new(body, "top_k"), 0) is > 0 and var top ? top : documents.Length);
            repeat = isTei ? body.Flag("return_text") : body.Flag("return_documents", otherwise: true);
            raw = isTei ? body.Flag("raw_scores") : Switches.Read(body, "raw_scores") ?? false;
            cut = TextCut.Read(body, isRanking: true);
            IgnoredFields.Warn(context, body);
        }
        var (scores, tokens, halted) = await calls.ReadAsync(context.Origin, name, needs, (model, token) =>
        {
            EmbeddingInputs.Warn(context.Response.Headers, model, cut);
            return model.Tokenizer is null
                ? EmbeddingInputs.AtServerAsync(
                    ScoreAtServerAsync(model, query, documents, raw, cut is not null, context.Response, token), documents, field)
                : ScoreAsync(model, query, documents, field, raw, cut, context.Response, token);
        }, context.RequestAborted);
        var ranked = scores.Select((score, i) => (Index: i, Score: score)).OrderByDescending(r => r.Score).ThenBy(r => r.Index).Take(most);
        var shown = repeat ? documents : null;
        await buffers.SendWholeAsync(
            new HttpChannel(context), isTei ? json => WriteTei(json, ranked, shown) : json => Write(json, name, ranked, shown, tokens), halted);
    }

    private static async Task<(IEnumerable<float> Scores, int Tokens)> ScoreAsync(
        ModelLease model, string query, string[] documents, string field, bool raw, TextCut? cut, HttpResponse response, CancellationToken cancellationToken)
    {
        var (ranks, length, tokenizer) = (model.Card!.Ranks, model.Card.ContextLength, model.RequireTokenizer());
        int[][] whole = ranks
            ? [.. documents.Select(text => tokenizer.EncodePair(query, text))]
            : [.. documents.Prepend(query).Select(text => tokenizer.Encode(text, addSpecial: true))];
        int[][] texts = cut is null ? whole : [.. whole.Select((text, i) => ranks
            ? cut.ApplyToPair(text, query, documents[i], tokenizer, length)
            : cut.Apply(text, tokenizer, length, i == 0 ? cut.MaxQueryTokens : cut.MaxDocumentTokens))];
        if (!ranks)
            model.CheckInputs(texts[..1], "query");
        EmbeddingInputs.Check(model, ranks ? texts : texts[1..], field);
        EmbeddingInputs.NameTruncated(response.Headers, whole, texts);
        var vectors = await model.EmbedAsync(texts, isRaw: false, cancellationToken);
        return (documents.Select((_, i) => ranks ? Relevance(vectors[i], raw) : Score(vectors[0], vectors[i + 1], raw)), texts.Sum(text => text.Length));
    }

    /// <summary>The scores of a server's reranker are passed on as they are. Any other model ranks by its embeddings.</summary>
    private static async Task<(IEnumerable<float> Scores, int Tokens)> ScoreAtServerAsync(
        ModelLease model, string query, string[] documents, bool raw, bool truncates, HttpResponse response, CancellationToken cancellationToken)
    {
        try
        {
            var (scores, tokens) = await EmbeddingInputs.AskServerAsync(
                model, new("", documents) { Query = query, Truncates = truncates }, response.Headers, cancellationToken);
            return (scores.Select(score => score[0]), tokens);
        }
        catch (ApiException refusal) when (refusal is { Code: ApiErrors.UnsupportedValue } or { Kind: ErrorKind.NotSupported })
        {
            var (vectors, tokens) = await EmbeddingInputs.AskServerAsync(
                model, new("", [query, .. documents]) { Truncates = truncates }, response.Headers, cancellationToken);
            return (vectors.Skip(1).Select(vector => Score(vectors[0], vector, raw)), tokens);
        }
    }

    private static string Read(JsonElement document, string name) => document.ValueKind == JsonValueKind.Object
        ? JsonFields.Of(document, name).RequiredText("text")
        : JsonFields.TextOf(document, name);

    private static float Score(float[] query, float[] document, bool raw)
    {
        var cosine = Math.Clamp(TensorPrimitives.CosineSimilarity<float>(query, document), -1, 1);
        return raw ? cosine : (1 + cosine) / 2;
    }

    /// <summary>One class is scored by its logit; of several, the model gives probabilities, that of the relevant first.</summary>
    private static float Relevance(float[] scores, bool raw) => raw ? scores[0] : scores.Length == 1 ? 1 / (1 + MathF.Exp(-scores[0])) : Math.Clamp(scores[0], 0, 1);

    private static void WriteTei(Utf8JsonWriter json, IEnumerable<(int Index, float Score)> ranked, string[]? texts)
    {
        json.WriteStartArray();
        foreach (var (index, score) in ranked)
        {
            json.WriteStartObject();
            json.WriteNumber(Names.Index, index);
            json.WriteNumber("score"u8, score);
            if (texts is not null)
                json.WriteString(Names.Text, texts[index]);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, string model, IEnumerable<(int Index, float Score)> ranked, string[]? documents, int tokens)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, "rerank-" + RandomNumberGenerator.GetHexString(24, lowercase: true));
        json.WriteString(Names.Model, model);
        json.WriteStartObject(Names.Usage);
        json.WriteNumber(Names.PromptTokens, tokens);
        json.WriteNumber(Names.TotalTokens, tokens);
        json.WriteEndObject();
        json.WriteStartArray("results"u8);
        foreach (var (index, score) in ranked)
        {
            json.WriteStartObject();
            json.WriteNumber(Names.Index, index);
            json.WriteNumber("relevance_score"u8, score);
            if (documents is not null)
            {
                json.WriteStartObject("document"u8);
                json.WriteString(Names.Text, documents[index]);
                json.WriteEndObject();
            }
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteEndObject();
    }
}
