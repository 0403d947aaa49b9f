using System.IO.Pipelines;
using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Embeddings;

/// <summary><c>POST /v1/embeddings</c>: normalised vectors of a named expert, or of the generalist for <c>mesh</c>.</summary>
internal static class EmbeddingEndpoint
{
    private const int MaxInputs = 2048;   // OpenAI's; clients send as many at once
    private static readonly JsonEncodedText Embedding = JsonEncodedText.Encode("embedding");

    public static void MapEmbeddings(this IEndpointRouteBuilder app) =>
        app.MapPost("/v1/embeddings", EmbedAsync).Describe<EmbeddingRequest, EmbeddingResponse>("OpenAI",
            "Returns normalised embeddings of texts, using the model's pooling type.");

    private static async Task EmbedAsync(HttpContext context, SettingsReader reader, ModelDirectory models, AnswerBuffers buffers)
    {
        var (base64, dimensions, name, inputs, needs) = await RequestBody.ReadAsync(context, body => (
            body.OneOf("encoding_format", ("float", false), ("base64", true)) ?? false, (int?)body.Integer("dimensions", 1, 1 << 16), reader.ReadModel(body),
            TextInputs.Read(body, "input", MaxInputs, mayBeEmpty: false), SettingsReader.ReadNeeds(ModelUse.Embed, body, context.Request)));
        using var model = await models.LeaseAsync(name, needs, context.RequestAborted);
        int[][] texts = [.. inputs.Select(input => input.Encode(model.Tokenizer))];
        model.CheckInputs(texts, "input");
        float[][] vectors = [.. (await model.EmbedAsync(texts, context.RequestAborted)).Select(vector => Shorten(vector, dimensions))];

        using var answer = buffers.Bounded(context, JsonResponse.ContentType, model.Halted);
        var sending = answer.SendAsync();
        try
        {
            await WriteAsync(answer, name, vectors, texts.Sum(i => i.Length), base64);
        }
        catch (OperationCanceledException) when (answer.ReaderGone.IsCancellationRequested)
        {
            // Nobody is there to tell.
        }
        finally
        {
            await answer.Writer.CompleteAsync();
            await sending;
        }
        answer.EndDocument();
    }

    /// <summary>Fewer dimensions, normalised again.</summary>
    private static float[] Shorten(float[] vector, int? dimensions)
    {
        if (dimensions is null || dimensions == vector.Length)
            return vector;
        if (dimensions > vector.Length)
            throw ApiErrors.Invalid("dimensions", $"Invalid 'dimensions': this model has only {vector.Length} dimensions.", "integer_above_max_value");
        var shorter = vector[..dimensions.Value];
        TensorPrimitives.Divide(shorter, Math.Max(TensorPrimitives.Norm<float>(shorter), float.Epsilon), shorter);
        return shorter;
    }

    /// <summary>Vector by vector, as fast as they are read: all of them as text would be much memory.</summary>
    private static async Task WriteAsync(AnswerBuffer answer, string model, IReadOnlyList<float[]> vectors, int tokens, bool base64)
    {
        using var json = Writers.Create(answer.Writer);
        json.WriteStartObject();
        json.WriteString(Names.Object, Names.List);
        json.WriteStartArray(Names.Data);
        for (var i = 0; i < vectors.Count; i++)
        {
            json.WriteStartObject();
            json.WriteString(Names.Object, Embedding);
            json.WriteNumber(Names.Index, i);
            if (base64)
                json.WriteBase64String(Embedding, MemoryMarshal.AsBytes(vectors[i].AsSpan()));   // little-endian floats, as this machine has them
            else
            {
                json.WriteStartArray(Embedding);
                foreach (var value in vectors[i])
                    json.WriteNumberValue(value);
                json.WriteEndArray();
            }
            json.WriteEndObject();
            await SendWrittenAsync();
        }
        json.WriteEndArray();
        json.WriteString(Names.Model, model);
        json.WriteStartObject(Names.Usage);
        json.WriteNumber(Names.PromptTokens, tokens);
        json.WriteNumber(Names.TotalTokens, tokens);
        json.WriteEndObject();
        json.WriteEndObject();
        await SendWrittenAsync();

        ValueTask<FlushResult> SendWrittenAsync()
        {
            json.Flush();
            return answer.Writer.FlushAsync(answer.ReaderGone);
        }
    }
}
