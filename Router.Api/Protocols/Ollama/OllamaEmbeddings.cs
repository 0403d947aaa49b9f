using System.Numerics.Tensors;
using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Contracts.Requests;
using Mesh.Features.Embeddings;
using Mesh.Pools;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.Origin;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>POST /api/embed</c> and the older <c>/api/embeddings</c>. Without a text they only load the model.</summary>
internal sealed class OllamaEmbeddings(ModelDirectory models, ModelCalls calls, AnswerBuffers buffers, TimeProvider time)
{
    public async Task EmbedAsync(HttpContext context)
    {
        var began = time.GetTimestamp();
        var request = await IgnoredFields.ReadAsync(context, body => Read(body, "input", context.Request), ignoresCase: true);
        var result = await EmbedAsync(request, mayBeRaw: false, context);
        await buffers.SendWholeAsync(new HttpChannel(context), json =>
        {
            json.WriteStartObject();
            json.WriteString(Names.Model, request.Model);
            json.WriteStartArray("embeddings"u8);
            foreach (var vector in result.Vectors)
                Write(json, vector, request.Dimensions);
            json.WriteEndArray();
            OllamaFormat.WriteDuration(json, "total_duration"u8, time.GetElapsedTime(began));
            OllamaFormat.WriteDuration(json, "load_duration"u8, time.GetElapsedTime(began, result.LoadedAt));
            json.WriteNumber("prompt_eval_count"u8, result.Tokens);
            json.WriteEndObject();
        }, result.Halted);
    }

    public async Task EmbedOneAsync(HttpContext context)
    {
        var request = await IgnoredFields.ReadAsync(context, body =>
        {
            _ = (body with { IgnoresCase = false }).Text("prompt");
            return Read(body, "prompt", context.Request);
        }, ignoresCase: true);
        var result = await EmbedAsync(request, mayBeRaw: true, context);
        await buffers.SendWholeAsync(new HttpChannel(context), json =>
        {
            json.WriteStartObject();
            json.WritePropertyName("embedding"u8);
            Write(json, result.Vectors is [var vector] ? vector : [], request.Dimensions);
            json.WriteEndObject();
        }, result.Halted);
    }

    private Request Read(in JsonFields body, string field, HttpRequest request)
    {
        var cut = TextCut.Read(body, isRanking: false, otherwise: true);
        string[] texts = !body.HasSome(field) || !body.TryGet(field, out var input) ? []
            : input.ValueKind != JsonValueKind.Array ? [JsonFields.TextOf(input, field)]
            : [.. body.Array(field, EmbeddingInputs.MaxTexts)!.Value.EnumerateArray().Select((text, i) => JsonFields.TextOf(text, $"{field}[{i}]"))];
        return new(OllamaFields.ReadModel(body, models).Name, new(field, [.. texts.Select(text => RawText.Of(field, text))], cut),
            (int)(body.Integer("dimensions", int.MinValue, int.MaxValue) ?? 0),
            SettingsReader.ReadNeeds(ModelUse.Embed, body, request) with { KeepAlive = OllamaFields.ReadKeepAlive(body) });
    }

    /// <param name="mayBeRaw">The older route does not normalise the vectors of some models, and indexes that were built on it compare distances.</param>
    private async Task<Result> EmbedAsync(Request request, bool mayBeRaw, HttpContext context)
    {
        ModelAccess.Of(context)?.Check(request.Model);
        var (origin, inputs, loadedAt) = (context.Origin, request.Inputs, 0L);
        var (vectors, tokens, halted) = await calls.ReadAsync<IReadOnlyList<float[]>>(origin, request.Model, request.Needs, async (model, token) =>
        {
            EmbeddingInputs.Warn(context.Response.Headers, model, inputs.Cut);
            loadedAt = time.GetTimestamp();
            if (model.Tokenizer is null && inputs.Texts.Count > 0)
            {
                var (served, read) = await EmbeddingInputs.AskServerAsync(model, inputs.ForServer() with { IsRaw = mayBeRaw }, context.Response.Headers, token);
                return (served, read);
            }
            var texts = Encode(inputs, model, context.Response);
            var isRaw = mayBeRaw && model.Card!.Weights is { HasRawEmbeddings: true };
            var longest = texts.Select(text => text.Length).DefaultIfEmpty().Max();
            await model.LoadAsync(longest, longest, token);
            loadedAt = time.GetTimestamp();
            return (texts.Length == 0 ? [] : await model.EmbedAsync(texts, isRaw, token), texts.Sum(text => text.Length));
        }, context.RequestAborted);
        return new(vectors, tokens, loadedAt, halted);
    }

    private static int[][] Encode(EmbeddingInputs inputs, ModelLease model, HttpResponse response)
    {
        try
        {
            return inputs.Encode(model, response.Headers);
        }
        catch (ApiException error) when (error.Overflow is { } overflow)
        {
            throw ApiErrors.Invalid(inputs.Field, $"the input length exceeds the context length: {overflow.Tokens} tokens, "
                + $"but the maximum is {overflow.Limit}{EmbeddingInputs.WhichText(error)}", error.Code!);
        }
    }

    /// <param name="dimensions">As in Ollama, it is ignored unless it shortens the vector.</param>
    private static void Write(Utf8JsonWriter json, ReadOnlySpan<float> vector, int dimensions)
    {
        var norm = 1f;
        if (dimensions > 0 && dimensions < vector.Length)
        {
            vector = vector[..dimensions];
            norm = Math.Max(TensorPrimitives.Norm(vector), float.Epsilon);
        }
        json.WriteStartArray();
        foreach (var value in vector)
            json.WriteNumberValue(value / norm);
        json.WriteEndArray();
    }

    private sealed record Request(string Model, EmbeddingInputs Inputs, int Dimensions, ModelNeeds Needs);

    private sealed record Result(IReadOnlyList<float[]> Vectors, int Tokens, long LoadedAt, CancellationToken Halted);
}
