using Mesh.Contracts.Experts;
using Mesh.Memory.Vectors;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Router.Api.Features.Memory.Search;

/// <summary>The embedding models that may read questions for the search. They run on trusted machines.</summary>
internal sealed partial class SearchModels(ModelDirectory models, ExpertDirectory experts, IPoolRules rules, Residency residency, ILogger<SearchModels> log)
{
    private const int MaxEncoders = 2, MaxTokens = 256, MaxCharacters = 600;

    /// <summary>The mesh's own come first, because another server may unload a model to make room. Among them the suggested one does, which knows many languages.</summary>
    public IEnumerable<VectorModel> List() => !rules.MaySpeak ? [] : (
        from expert in experts.List()
        where expert is { Model: { EmbeddingsOnly: true, Ranks: false }, State: not ExpertState.Refused } && !experts.IsUntrusted(expert.Id)
        let card = expert.Model!
        let prompt = EmbeddingPrompts.Of($"{card.Weights?.Architecture} {card.Name} {expert.Id}")
        select (expert.Id, card, prompt))
        .OrderBy(one => (one.card.IsOnServer, one.prompt != EmbeddingPrompts.Gemma)).ThenBy(one => one.Id.Value, StringComparer.Ordinal).Take(MaxEncoders)
        .Select(one => ModelOf(one.Id, one.card, one.prompt));

    /// <summary>A text that is too long keeps its start, and the token that ends it.</summary>
    private static int[] TokensOf(ModelLease lease, string text)
    {
        var (tokens, max) = (lease.RequireTokenizer().Encode(text, addSpecial: true), Math.Min(MaxTokens, lease.Card!.ContextLength));
        return tokens.Length <= max ? tokens : [.. tokens[..(max - 1)], tokens[^1]];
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
        // It is loaded only into memory that is free.
        residency.Preload(encoder, evicts: false);
        await experts.Settled;
        return experts.IsLoading(encoder) || experts.Find(encoder) is { State: ExpertState.Ready }
            ? await lease.EmbedAsync([.. texts.Select(text => TokensOf(lease, text))], isRaw: false, cancellationToken)
            : null;
    }

    [LoggerMessage(LogLevel.Information, "The search for memories goes on without {Expert}: {Reason}")]
    private partial void LogUnread(ExpertId expert, string reason);
}
