using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;
using Router.Api.Features.Governance.Routing;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Reading;
using Router.Api.Workers;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server's <c>/embedding</c>: <c>[{"index","embedding":[[...]]}]</c>, a list for each text because some models give a vector for each token.</summary>
internal static class LlamaEmbeddings
{
    private const int MaxInputs = 2048;

    public static async Task EmbedAsync(
        HttpContext context, SettingsReader reader, TokenizerSource tokenizers, MeshSessions sessions, IEmbedder embedder, GenerationQueue queue, AnswerBuffers buffers)
    {
        ExpertPeer expert;
        IReadOnlyList<int[]> texts;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = new JsonFields(document.RootElement);
            var field = body.Has("input") ? "input" : "content";
            expert = EmbeddingExpert.Choose(reader.Resolve(SettingsReader.ReadModel(body)), sessions);
            texts = TextInputs.Read(body, field, tokenizers.Of(expert), MaxInputs, mayBeEmpty: false);
            EmbeddingExpert.Check(expert, texts, field);
        }
        IReadOnlyList<float[]> vectors;
        using var slot = await queue.EnterAsync(1, context.RequestAborted);
        using (var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, slot.Halted))
            vectors = await embedder.EmbedAsync(expert, texts, stop.Token);
        slot.Leave();   // a slow reader holds no place, and is halted all the same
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
        }, slot.Halted);
    }
}
