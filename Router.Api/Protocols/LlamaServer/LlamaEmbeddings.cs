using Mesh.Features.Embeddings;
using Mesh.Pools;
using Router.Api.Http.Json;
using Router.Api.Http.Origin;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server's <c>/embedding</c>: <c>[{"index","embedding":[[...]]}]</c>, a list for each text because some models give a vector for each token.</summary>
internal static class LlamaEmbeddings
{
    public static async Task EmbedAsync(HttpContext context, SettingsReader reader, ModelCalls calls, AnswerBuffers buffers)
    {
        var (name, inputs, isRaw, needs) = await IgnoredFields.ReadAsync(context, body => (
            reader.ReadModel(body), EmbeddingInputs.Read(body, body.Has("input") ? "input" : "content"), EmbeddingInputs.ReadIsRaw(body),
            SettingsReader.ReadNeeds(ModelUse.Embed, body, context.Request)));
        var (vectors, _, halted) = await calls.ReadAsync(context.Origin, name, needs, (model, token) =>
        {
            EmbeddingInputs.Warn(context.Response.Headers, model, inputs.Cut);
            return inputs.EmbedAsync(model, isRaw, context.Response.Headers, token);
        }, context.RequestAborted);
        await buffers.SendWholeAsync(new HttpChannel(context), json =>
        {
            json.WriteStartArray();
            foreach (var (index, vector) in vectors.Index())
            {
                json.WriteStartObject();
                json.WriteNumber(Names.Index, index);
                json.WriteStartArray("embedding"u8);
                json.WriteStartArray();
                foreach (var value in vector)
                    json.WriteNumberValue(value);
                json.WriteEndArray();
                json.WriteEndArray();
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }, halted);
    }
}
