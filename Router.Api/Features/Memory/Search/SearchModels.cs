using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Memory.Vectors;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Router.Api.Features.Memory.Search;

/// <summary>The models that may compare questions for the search. They run on trusted machines, and use a context of their own, so the prompt cache stays as it is.</summary>
internal sealed partial class SearchModels(ModelDirectory models, ExpertDirectory experts, IPoolRules rules, Residency residency, TimeProvider time, ILogger<SearchModels> log)
{
    private const int MaxEncoders = 2, MaxTokens = 96;

    /// <summary>Embedding models, and then the reader. The mesh's own come first, because another server may unload a model to make room.</summary>
    public IEnumerable<VectorModel> List()
    {
        if (!rules.MaySpeak)
            yield break;
        var encoders = experts.List().Where(expert => expert.Model is { EmbeddingsOnly: true, Ranks: false } && !experts.IsUntrusted(expert.Id));
        foreach (var encoder in encoders.OrderBy(expert => expert.Model!.IsOnServer).ThenBy(expert => expert.Id.Value, StringComparer.Ordinal).Take(MaxEncoders))
            yield return ModelOf(encoder.Id, (lease, texts, stop) => EncodeAsync(encoder.Id, lease, texts, stop)) with { MayRefuse = true };
        var pool = models.Default;
        var readers = pool.Experts.Peers.Where(peer => peer is { IsUntrusted: false, Card: { IsSplit: false, IsOnServer: false, EmbeddingsOnly: false } });
        if (readers.Where(peer => rules.Admits(pool, peer.Replica.Name)).OrderBy(peer => peer.Id != pool.GateReader.ExampleReader)
            .ThenBy(peer => experts.SpecOf(peer.Id)?.Adapters?.Count ?? 0).ThenBy(peer => peer.Id.Value, StringComparer.Ordinal).FirstOrDefault() is { } reader)
            yield return ModelOf(reader.Id, (lease, texts, stop) => ReadAsync(reader, lease, texts, stop));
    }

    private static int[][]? TokensOf(ModelLease lease, IEnumerable<string> texts) =>
        texts.Select(text => lease.Tokenizer.Encode(text, addSpecial: true)).ToArray() is var all
        && Array.TrueForAll(all, tokens => tokens.Length > 0 && tokens.Length <= Math.Min(MaxTokens, lease.Card!.ContextLength)) ? all : null;

    private VectorModel ModelOf(ExpertId expert, Func<ModelLease, IReadOnlyList<string>, CancellationToken, Task<IReadOnlyList<float[]>?>> embed) =>
        new($"{expert}|{experts.Find(expert)?.Model?.Weights?.Id}|{string.Join(',', experts.SpecOf(expert)?.Adapters ?? [])}", async (texts, cancellationToken) =>
        {
            try
            {
                using var lease = await models.LeaseAsync(expert.Value, new(ModelUse.Inspect) { OwnMachines = true }, cancellationToken);
                return await embed(lease, texts, cancellationToken);
            }
            // No answer fails for the search.
            catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
            {
                LogUnread(expert, fault.Message);
                return null;
            }
        });

    private async Task<IReadOnlyList<float[]>?> EncodeAsync(ExpertId encoder, ModelLease lease, IReadOnlyList<string> texts, CancellationToken cancellationToken)
    {
        if (lease.IsOnServer)
            return (await lease.EmbedAsync(new("", texts), cancellationToken)).Vectors;
        // It is loaded only into memory that is free.
        residency.Preload(encoder, evicts: false);
        return (experts.IsLoading(encoder) || experts.Find(encoder) is { State: ExpertState.Ready }) && TokensOf(lease, texts) is { } tokens
            ? await lease.EmbedAsync(tokens, isRaw: false, cancellationToken)
            : null;
    }

    /// <summary>The state from which the model would say what a question asks for. It tells more than the mean of its states, or the one at the start of an answer.</summary>
    private async Task<IReadOnlyList<float[]>?> ReadAsync(ExpertPeer reader, ModelLease lease, IReadOnlyList<string> texts, CancellationToken cancellationToken)
    {
        if (!lease.MaySpeak || TokensOf(lease, texts.Select(text => $"The question \"{text}\" asks for the")) is not { } tokens)
            return null;
        await lease.EnterAsync(1, isBackground: true, cancellationToken);
        using var stop = lease.StopWith(cancellationToken);
        using var step = reader.Load.Begin(time);
        var vectors = new List<float[]>();
        // One at a time, because a shared batch would change their rounding.
        foreach (var text in tokens)
            vectors.Add((await lease.Pool.Embedder.StatesAsync(reader, [text], stop.Token))[0][^1]);
        return vectors;
    }

    [LoggerMessage(LogLevel.Information, "The search for memories goes on without {Expert}: {Reason}")]
    private partial void LogUnread(ExpertId expert, string reason);
}
