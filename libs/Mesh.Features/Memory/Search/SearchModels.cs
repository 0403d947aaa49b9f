using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Memory.Vectors;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Features.Memory.Search;

/// <summary>The embedding models that may read questions for the search. They run on trusted machines.</summary>
public sealed partial class SearchModels(
    ModelDirectory models, ExpertDirectory experts, IPoolRules rules, Residency residency, TimeProvider time, ILogger<SearchModels> log)
{
    private const int MaxEncoders = 2, MaxTokens = 256, MaxCharacters = 600;

    private static readonly TimeSpan LoadWait = TimeSpan.FromSeconds(30);

    public bool HasAny => Encoders().Any();

    /// <summary>The best one can read only when a fleet has a worker.</summary>
    public bool NeedsWorker => experts.Now.Own.Any(row => row.IsParked) && Encoders().Take(1).Any(one => IsParked(one.Id));

    /// <summary>Those that need no new worker. A parked one would fail, and then be left alone just when its worker has come.</summary>
    public IEnumerable<VectorModel> List() => Encoders().Where(one => !IsParked(one.Id)).Select(one => ModelOf(one.Id, one.Card, one.Prompt));

    /// <summary>Waits until a worker that has just come has loaded the best one. That takes longer than a search may.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        if (Encoders().ToList() is not [var (encoder, _, _), ..])
            return;
        using var deadline = new Deadline(LoadWait, time, cancellationToken);
        try
        {
            for (var isAsked = false; ;)
            {
                if (!isAsked && (isAsked = !IsParked(encoder)))
                    await PreloadAsync(encoder).WaitAsync(deadline.Token);
                var now = experts.Now;
                if (models.BestTrustedOf(encoder) is { State: ExpertState.Ready })
                    return;
                if (now.Own.Any(row => row.Expert == encoder && row.IsLoading))
                    await now.Replaced.WaitAsync(deadline.Token);
                else if (isAsked || IsParked(encoder))
                    break;
            }
        }
        catch (OperationCanceledException) when (deadline.HasPassed)
        {
            // The answer must not wait any longer.
        }
        LogUnread(encoder, "No worker has loaded it.");
    }

    /// <summary>A text that is too long keeps its start, and the token that ends it.</summary>
    private static int[] TokensOf(ModelLease lease, string text)
    {
        var (tokens, max) = (lease.RequireTokenizer().Encode(text, addSpecial: true), Math.Min(MaxTokens, lease.Card!.ContextLength));
        return tokens.Length <= max ? tokens : [.. tokens[..(max - 1)], tokens[^1]];
    }

    /// <summary>
    /// The mesh's own come first, because another server may unload a model to make room. Among them the suggested one does, which knows many languages.
    /// </summary>
    private IEnumerable<(ExpertId Id, ModelCard Card, string Prompt)> Encoders() => !rules.MaySpeak ? [] : (
        from expert in experts.Experts
        let card = CardOf(expert)
        where card is { EmbeddingsOnly: true, Ranks: false }
        select (Id: expert, Card: card, Prompt: EmbeddingPrompts.Of($"{card.Weights?.Architecture} {card.Name} {expert}")))
        .OrderBy(one => (one.Card.IsOnServer, one.Prompt != EmbeddingPrompts.Gemma)).ThenBy(one => one.Id.Value, StringComparer.Ordinal).Take(MaxEncoders);

    /// <summary>That of its first trusted replica, which stays while workers come and go. So the vectors stay too.</summary>
    private ModelCard? CardOf(ExpertId expert) => experts.Now.Groups.ServingReplicasOf(expert).TakeWhile(replica => !experts.IsUntrusted(replica))
        .Select(experts.Find).FirstOrDefault(status => status is { Model: not null, State: not ExpertState.Refused })?.Model;

    private bool IsParked(ExpertId encoder) => models.BestTrustedOf(encoder) is { IsParked: true };

    /// <summary>It is loaded only into memory that is free.</summary>
    /// <returns>Whether a replica is ready, or will soon be.</returns>
    private async Task<bool> PreloadAsync(ExpertId encoder)
    {
        if (models.BestTrustedOf(encoder) is not { IsParked: false, Id: var replica })
            return false;
        residency.Preload(replica, evicts: false);
        await experts.Settled;
        return experts.IsLoading(replica) || experts.Find(replica) is { State: ExpertState.Ready };
    }

    private VectorModel ModelOf(ExpertId expert, ModelCard card, string prompt) =>
        new($"{expert}|{card.ModelPath}|{card.Weights?.Id}|{string.Join(',', experts.SpecOf(expert)?.Adapters ?? [])}", async (texts, cancellationToken) =>
        {
            try
            {
                using var lease = await models.LeaseAsync(expert.Value, new(ModelUse.Inspect) { OwnMachines = true }, cancellationToken);
                return await EncodeAsync(expert, lease, [.. texts.Select(text => prompt + string.Concat(text.EnumerateRunes().Take(MaxCharacters)))], cancellationToken);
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
        if (lease.Tokenizer is null)
            return (await lease.EmbedAsync(new("", texts), cancellationToken)).Vectors;
        return await PreloadAsync(encoder)
            ? await lease.EmbedAsync([.. texts.Select(text => TokensOf(lease, text))], isRaw: false, cancellationToken)
            : null;
    }

    [LoggerMessage(LogLevel.Information, "The search for memories goes on without {Expert}: {Reason}")]
    private partial void LogUnread(ExpertId expert, string reason);
}
