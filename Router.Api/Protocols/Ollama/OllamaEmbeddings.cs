using System.Numerics.Tensors;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Ollama;

/// <summary><c>POST /api/embed</c> and the older <c>/api/embeddings</c>. Without a text they only load the model.</summary>
internal sealed class OllamaEmbeddings(ModelDirectory models, AnswerBuffers buffers, TimeProvider time)
{
    private const int MaxInputs = 2048;

    public async Task EmbedAsync(HttpContext context)
    {
        var began = time.GetTimestamp();
        var request = await RequestBody.ReadAsync(context, body => Read(body, "input", context.Request));
        var result = await EmbedAsync(request, context.RequestAborted);
        await buffers.SendWholeAsync(context, json =>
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
        var request = await RequestBody.ReadAsync(context, body =>
        {
            _ = body.Text("prompt");
            return Read(body, "prompt", context.Request);
        });
        var result = await EmbedAsync(request, context.RequestAborted);
        await buffers.SendWholeAsync(context, json =>
        {
            json.WriteStartObject();
            json.WritePropertyName("embedding"u8);
            Write(json, result.Vectors is [var vector] ? vector : [], request.Dimensions);
            json.WriteEndObject();
        }, result.Halted);
    }

    private Request Read(in JsonFields body, string field, HttpRequest request)
    {
        string[] texts = !body.HasSome(field) || !body.TryGet(field, out var input) ? []
            : input.ValueKind != JsonValueKind.Array ? [JsonFields.TextOf(input, field)]
            : [.. body.Array(field, MaxInputs)!.Value.EnumerateArray().Select((text, i) => JsonFields.TextOf(text, $"{field}[{i}]"))];
        return new(OllamaFields.ReadModel(body, models).Name, field, texts, body.Flag("truncate", otherwise: true),
            (int)(body.Integer("dimensions", int.MinValue, int.MaxValue) ?? 0),
            new(ModelUse.Embed, KeepAlive: OllamaFields.ReadKeepAlive(body)) { OwnMachines = OwnMachines.AreDemanded(body, request) });
    }

    private async Task<Result> EmbedAsync(Request request, CancellationToken cancellationToken)
    {
        using var model = await models.LeaseAsync(request.Model, request.Needs, cancellationToken);
        int[][] texts = [.. request.Texts.Select(text => Encode(text, model, request))];
        model.CheckInputs(texts, request.Field);
        var longest = texts.Select(text => text.Length).DefaultIfEmpty().Max();
        await model.LoadAsync(longest, longest, cancellationToken);
        var loadedAt = time.GetTimestamp();
        return new(texts.Length == 0 ? [] : await model.EmbedAsync(texts, cancellationToken), texts.Sum(text => text.Length), loadedAt, model.Halted);
    }

    private static int[] Encode(string text, ModelLease model, Request request)
    {
        var (tokens, most) = (model.Tokenizer.Encode(text, addSpecial: true), model.Card!.ContextLength);
        // One blank text must not fail a whole batch of documents.
        if (tokens.Length == 0)
            return model.Tokenizer.Encode(" ");
        if (tokens.Length <= most)
            return tokens;
        if (!request.Truncates)
            throw ApiErrors.Invalid(request.Field, $"the input length exceeds the context length: {tokens.Length} tokens, but the maximum is {most}", "context_length_exceeded");
        // Encoders expect their closing token at the end.
        var isClosed = model.Tokenizer.Encode("", addSpecial: true) is [.., var closing] && closing == tokens[^1];
        return isClosed ? [.. tokens.AsSpan(0, most - 1), tokens[^1]] : tokens[..most];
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

    private sealed record Request(string Model, string Field, string[] Texts, bool Truncates, int Dimensions, ModelNeeds Needs);

    private sealed record Result(IReadOnlyList<float[]> Vectors, int Tokens, long LoadedAt, CancellationToken Halted);
}
