using Mesh.Contracts.Requests;
using Mesh.Pools;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server's <c>/embedding</c>: <c>[{"index","embedding":[[...]]}]</c>, a list for each text because some models give a vector for each token.</summary>
internal static class LlamaEmbeddings
{
    private const int MaxInputs = 2048;

    public static async Task EmbedAsync(HttpContext context, SettingsReader reader, ModelDirectory models, AnswerBuffers buffers)
    {
        var (name, field, inputs, needs) = await RequestBody.ReadAsync(context, body =>
        {
            var given = body.Has("input") ? "input" : "content";
            return (reader.ReadModel(body), given, TextInputs.Read(body, given, MaxInputs, mayBeEmpty: false), SettingsReader.ReadNeeds(ModelUse.Embed, body, context.Request));
        });
        using var model = await models.LeaseAsync(name, needs, context.RequestAborted);
        int[][] texts = [.. inputs.Select(input => input.Encode(model.Tokenizer))];
        model.CheckInputs(texts, field);
        var vectors = await model.EmbedAsync(texts, context.RequestAborted);
        await buffers.SendWholeAsync(context, json =>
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
        }, model.Halted);
    }
}
