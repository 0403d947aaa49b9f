using System.IO.Pipelines;
using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features.Embeddings;
using Mesh.Pools;
using Mesh.Serving.Requests;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Origin;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Embeddings;

internal sealed record EmbeddingJob(bool IsBase64, int Dimensions, string Model, EmbeddingInputs Inputs, bool IsRaw, ModelNeeds Needs);

/// <summary><c>POST /v1/embeddings</c>: normalised vectors of a named expert, or of the generalist for <c>mesh</c>.</summary>
internal static class EmbeddingEndpoint
{
    private static readonly JsonEncodedText Embedding = JsonEncodedText.Encode("embedding");

    public static void MapEmbeddings(this IEndpointRouteBuilder app) =>
        app.MapPost("/v1/embeddings", EmbedAsync).Describe<EmbeddingRequest, EmbeddingResponse>("OpenAI",
            "Returns normalised embeddings of texts, using the model's pooling type.");

    public static EmbeddingJob Read(in JsonFields body, SettingsReader reader, ModelNeeds needs) => new(
        body.HasSome("encoding_format") && body.Name("encoding_format", "float", "base64") == "base64",
        (int)(body.Integer("dimensions", 0, int.MaxValue) ?? 0),
        reader.ReadModel(body), EmbeddingInputs.Read(body, "input"), EmbeddingInputs.ReadIsRaw(body), needs);

    private static async Task EmbedAsync(HttpContext context, SettingsReader reader, ModelCalls calls, AnswerBuffers buffers)
    {
        var job = await IgnoredFields.ReadAsync(context, body => Read(body, reader, SettingsReader.ReadNeeds(ModelUse.Embed, body, context.Request)));
        await AnswerAsync(job, context.Origin, new HttpChannel(context), calls, buffers);
    }

    public static async Task AnswerAsync(EmbeddingJob job, RequestOrigin origin, IReplyChannel channel, ModelCalls calls, AnswerBuffers buffers)
    {
        var (base64, dimensions, name, inputs, isRaw, needs) = job;
        var (whole, tokens, halted) = await calls.ReadAsync(origin, name, needs, (model, token) =>
        {
            EmbeddingInputs.Warn(channel.Headers, model, inputs.Cut);
            return inputs.EmbedAsync(model, isRaw, channel.Headers, token);
        }, channel.Aborted);
        if (dimensions > whole[0].Length)
            WarningHeader.Add(channel.Headers, ["dimensions"]);
        float[][] vectors = [.. whole.Select(vector => Shorten(vector, dimensions, isRaw))];

        using var answer = buffers.Bounded(channel, JsonResponse.ContentType, halted);
        var sending = answer.SendAsync();
        try
        {
            await WriteAsync(answer, name, vectors, tokens, base64);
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

    /// <summary>Fewer dimensions, normalised again. Clients send the length of OpenAI's vectors by default, so one that the model does not have leaves them whole.</summary>
    private static float[] Shorten(float[] vector, int dimensions, bool isRaw)
    {
        if (dimensions == 0 || dimensions >= vector.Length)
            return vector;
        var shorter = vector[..dimensions];
        if (!isRaw)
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
