using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;
using Microsoft.Extensions.Options;

namespace Router.Api.Workers;

/// <summary>The expert itself embeds, through its actor: the router needs no model. Texts go in bounded batches; a long one is asked for until it is done.</summary>
internal sealed class ActorEmbedder(IExpertActors actors, IOptions<EnsembleOptions> options, TimeProvider time) : IEmbedder
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public Task<IReadOnlyList<float[]>> EmbedAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, CancellationToken cancellationToken) =>
        EmbedAsync(expert, texts, isLastState: false, cancellationToken);

    public async Task<float[]> LastStateAsync(ExpertPeer expert, int[] text, CancellationToken cancellationToken) =>
        (await EmbedAsync(expert, [text], isLastState: true, cancellationToken))[0];

    private async Task<IReadOnlyList<float[]>> EmbedAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, bool isLastState, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var vectors = new List<float[]>();
            foreach (var batch in Batches(texts))
                vectors.AddRange(await EmbedAsync(expert.Replica, batch, isLastState, either.Token));
            return vectors;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw ApiErrors.NoExperts($"The expert '{expert.Id}' did not embed the input within {Limit.TotalSeconds:0} s.");
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or ArgumentException)
        {
            throw ApiErrors.NoExperts(fault.Message);
        }
    }

    private async Task<float[][]> EmbedAsync(ReplicaId replica, IReadOnlyList<ReadOnlyMemory<int>> batch, bool isLastState, CancellationToken cancellationToken)
    {
        var texts = EmbeddingCodec.Write(batch, isLastState);
        // An answer can go on without the last state, so it does not wait for an actor that fails.
        var grace = isLastState ? TimeSpan.Zero : options.Value.NoExpertGrace;
        var vectors = await PatientCall.AskAsync(
            async () => await actors.EmbedAsync(replica, texts, cancellationToken) is { Length: > 0 } done ? done : null, grace, time, cancellationToken);
        return EmbeddingCodec.ReadVectors(vectors, batch.Count);
    }

    private static IEnumerable<IReadOnlyList<ReadOnlyMemory<int>>> Batches(IReadOnlyList<int[]> texts)
    {
        var batch = new List<ReadOnlyMemory<int>>();
        var tokens = 0;
        foreach (var text in texts)
        {
            if (batch.Count == EmbeddingCodec.MostTexts || (batch.Count > 0 && tokens + text.Length > EmbeddingCodec.MostTokens))
            {
                yield return batch;
                (batch, tokens) = ([], 0);
            }
            batch.Add(text);
            tokens += text.Length;
        }
        yield return batch;
    }
}
