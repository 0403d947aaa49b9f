using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Pools.Retries;
using Microsoft.Extensions.Options;

namespace Mesh.Workers;

/// <summary>The expert itself embeds, so the router needs no model. Texts go in bounded batches.</summary>
public sealed class RunnerEmbedder(IRunners runners, IOptions<EnsembleOptions> options, TimeProvider time) : IEmbedder
{
    private static readonly TimeSpan StatesTimeout = TimeSpan.FromSeconds(60);

    /// <summary>For one batch, which takes turns with those of all other running requests.</summary>
    private static readonly TimeSpan BatchTimeout = TimeSpan.FromMinutes(5);

    public async Task<IReadOnlyList<float[]>> EmbedAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, bool isRaw, CancellationToken cancellationToken)
    {
        var vectors = new List<float[]>();
        foreach (var batch in Batches(texts))
            vectors.AddRange(await InTimeAsync(expert, BatchTimeout, async stop => EmbeddingCodec.ReadVectors(
                await AskAsync(expert, EmbeddingCodec.Write(batch, isRaw: isRaw), options.Value.NoExpertGrace, stop), batch.Count), cancellationToken));
        return vectors;
    }

    /// <summary>An answer can go on without the states, so it does not wait for a runner that fails.</summary>
    public Task<float[][][]> StatesAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, CancellationToken cancellationToken) =>
        InTimeAsync(expert, StatesTimeout,
            async stop => StateCodec.ReadStates(await AskAsync(expert, StateCodec.Write(texts), TimeSpan.Zero, stop), texts), cancellationToken);

    private async Task<T> InTimeAsync<T>(ExpertPeer expert, TimeSpan timeout, Func<CancellationToken, Task<T>> work, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
        try
        {
            return await work(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw ApiErrors.NoExperts($"The expert '{expert.Id}' did not embed the input within {timeout.TotalSeconds:0} s.");
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or ArgumentException)
        {
            throw ApiErrors.NoExperts(fault.Message);
        }
    }

    private Task<byte[]> AskAsync(ExpertPeer expert, byte[] texts, TimeSpan grace, CancellationToken cancellationToken) =>
        PatientCall.AskAsync(async () =>
        {
            try
            {
                return await runners.Of(expert.Replica).EmbedAsync(expert.Replica, texts, cancellationToken);
            }
            catch (ExpertUnreachableException fault) when (expert.Channel is IExpertConnection { Closed.IsCompleted: true })
            {
                // The lease finds another replica, or waits for this one.
                throw ApiErrors.NoExperts(fault.Message);
            }
        }, grace, time, cancellationToken);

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
