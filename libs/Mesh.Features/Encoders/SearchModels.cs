using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Timing;
using Mesh.Memory.Vectors;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Queueing;

namespace Mesh.Features.Encoders;

/// <summary>The embedding models and rerankers that may read for the search of memories and documents. They run on trusted machines.</summary>
public sealed partial class SearchModels(
    ModelDirectory models, ExpertDirectory experts, IPoolRules rules, Residency residency, TimeProvider time, ILogger<SearchModels> log)
{
    private const int MaxEncoders = 2, MaxTokens = 256, MaxCharacters = 600, MaxPairTokens = 512, MaxRankedQuestion = 300;

    private static readonly TimeSpan LoadWait = TimeSpan.FromSeconds(30);

    private static readonly Requester Idle = new(null, IsFlex: true);

    public bool HasAny => Encoders().Any();

    /// <summary>The best one can read only when a fleet has a worker.</summary>
    public bool NeedsWorker => experts.Now.Own.Any(row => row.IsParked) && Encoders().Take(1).Any(one => IsParked(one.Id));

    /// <summary>Those that need no new worker. A parked one would fail, and then be left alone just when its worker has come.</summary>
    public IEnumerable<VectorModel> List() => Encoders().Where(one => !IsParked(one.Id)).Select(one => ModelOf(one.Id, one.Card, one.Prompt));

    /// <summary>The best one, for documents. Null: there is none, or it needs a new worker.</summary>
    public PassageEmbedder? ForPassages()
    {
        if (Encoders().ToList() is not [var (expert, card, prompt), ..] || IsParked(expert))
            return null;
        var prompts = EmbeddingPrompts.ForSearch(prompt);
        return new(expert.Value, ValueHash.Of($"{expert}|{card.Weights?.Id ?? card.ModelPath}|{AdaptersOf(expert)}")[..16],
            (questions, token) => EmbedAsync(expert, prompts.Question, questions, default, token),
            (passages, token) => EmbedAsync(expert, prompts.Passage, passages, Idle, token));
    }

    /// <returns>How well each text answers the question, from 0 to 1. Null: the mesh has no reranker that can do it now.</returns>
    public async Task<float[]?> RankAsync(string question, IReadOnlyList<string> texts, CancellationToken cancellationToken)
    {
        if (!rules.MaySpeak || experts.Experts.Where(one => CardOf(one) is { Ranks: true } && !IsParked(one)).ToList() is not [var ranker, ..])
            return null;
        question = string.Concat(question.EnumerateRunes().TakeLast(MaxRankedQuestion));
        var scores = await UseAsync(ranker, default, async lease => lease.Tokenizer is not { } tokenizer
            ? (await lease.EmbedAsync(new("", texts) { Query = question, Truncates = true }, cancellationToken)).Vectors
            : await EncodeAsync(ranker, lease, texts.Select(text => tokenizer.EncodePair(question, text)), MaxPairTokens, cancellationToken),
            cancellationToken);
        // One class gives a logit, and several give probabilities.
        return scores?.Select(score => score is [var logit] ? 1 / (1 + MathF.Exp(-logit)) : Math.Clamp(score[0], 0, 1)).ToArray();
    }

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
    private static int[] Cut(int[] tokens, int max) => tokens.Length <= max ? tokens : [.. tokens[..(max - 1)], tokens[^1]];

    /// <summary>
    /// The mesh's own come first, because another server may unload a model to make room. Among them the suggested one does, which knows
    /// many languages.
    /// </summary>
    private IEnumerable<(ExpertId Id, ModelCard Card, string Prompt)> Encoders() => !rules.MaySpeak ? [] : (
        from expert in experts.Experts
        let card = CardOf(expert)
        where card is { EmbeddingsOnly: true, Ranks: false }
        select (Id: expert, Card: card, Prompt: EmbeddingPrompts.Of($"{card.Weights?.Architecture} {card.Name} {expert}")))
        .OrderBy(one => (one.Card.IsOnServer, one.Prompt != EmbeddingPrompts.Gemma)).ThenBy(one => one.Id.Value, StringComparer.Ordinal)
        .Take(MaxEncoders);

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

    private string AdaptersOf(ExpertId expert) => string.Join(',', experts.SpecOf(expert)?.Adapters ?? []);

    private VectorModel ModelOf(ExpertId expert, ModelCard card, string prompt) =>
        new($"{expert}|{card.ModelPath}|{card.Weights?.Id}|{AdaptersOf(expert)}", (texts, token) =>
            EmbedAsync(expert, prompt, texts, default, token));

    private Task<IReadOnlyList<float[]>?> EmbedAsync(
        ExpertId encoder, string prompt, IEnumerable<string> whole, Requester requester, CancellationToken cancellationToken)
    {
        string[] texts = [.. whole.Select(text => prompt + string.Concat(text.EnumerateRunes().Take(MaxCharacters)))];
        return UseAsync(encoder, requester, async lease => lease.Tokenizer is not { } tokenizer
            ? (await lease.EmbedAsync(new("", texts), cancellationToken)).Vectors
            : await EncodeAsync(encoder, lease, texts.Select(text => tokenizer.Encode(text, addSpecial: true)), MaxTokens, cancellationToken),
            cancellationToken);
    }

    private async Task<IReadOnlyList<float[]>?> UseAsync(
        ExpertId expert, Requester requester, Func<ModelLease, Task<IReadOnlyList<float[]>?>> work, CancellationToken cancellationToken)
    {
        try
        {
            var needs = new ModelNeeds(ModelUse.Inspect) { OwnMachines = true, Requester = requester };
            using var lease = await models.LeaseAsync(expert.Value, needs, cancellationToken);
            return await work(lease);
        }
        // No answer fails for the search.
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            LogUnread(expert, fault.Message);
            return null;
        }
    }

    private async Task<IReadOnlyList<float[]>?> EncodeAsync(
        ExpertId encoder, ModelLease lease, IEnumerable<int[]> texts, int maxTokens, CancellationToken cancellationToken) =>
            await PreloadAsync(encoder)
        ? await lease.EmbedAsync(
            [.. texts.Select(text => Cut(text, Math.Min(maxTokens, lease.Card!.ContextLength)))], isRaw: false, cancellationToken)
        : null;

    [LoggerMessage(LogLevel.Information, "The search goes on without {Expert}: {Reason}")]
    private partial void LogUnread(ExpertId expert, string reason);
}
