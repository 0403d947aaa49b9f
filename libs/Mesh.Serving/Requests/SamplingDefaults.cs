using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Sampling;

namespace Mesh.Serving.Requests;

/// <summary>
/// What the files of a model say of sampling. An ensemble has the defaults of its first expert, and suppresses what any of them does. Joined machines count only
/// where there is no other expert, and then only the first: one could otherwise forbid everyone the token that ends an answer.
/// </summary>
public static class SamplingDefaults
{
    /// <summary>llama.cpp's, which a file's repetition penalty is meant for.</summary>
    private const int UsualPenaltyWindow = 64;

    /// <summary>What the maker advises for a chat, or else what the file says.</summary>
    /// <param name="thinks">Null: as the model does by default.</param>
    /// <param name="hasTools">It gets the advice for coding.</param>
    public static ModelSampling? OfModel(ModelLease model, bool? thinks = null, bool hasTools = false) =>
        model.Advice is not { } advice ? OfFile(model)
        : thinks ?? model.ThinksUnasked ? (hasTools ? advice.Coding : null) ?? advice.Thinking
        : advice.Direct;

    /// <summary>The request's options with the values of the Modelfile, or else of the model, where it gave none, and with its suppressed tokens.</summary>
    /// <param name="isChat">False: the maker's advice does not apply. A presence penalty would spoil completions of code.</param>
    /// <inheritdoc cref="OfModel"/>
    public static SamplingOptions Apply(SamplingOptions asked, ModelLease model, bool isChat = true, bool? thinks = null, bool hasTools = false)
    {
        var (file, tag) = ((isChat ? OfModel(model, thinks, hasTools) : OfFile(model)) ?? new(), model.Tag?.Parameters);
        var (own, presence) = (tag?.Sampling, tag?.PresencePenalty ?? (isChat && !hasTools ? model.Advice?.PresencePenalty : null));
        var penalty = Unless(SamplingFields.RepetitionPenalty, own?.RepetitionPenalty ?? file.RepetitionPenalty);
        var window = Unless(SamplingFields.PenaltyWindow, own?.PenaltyWindow ?? file.PenaltyWindow ?? (penalty is null or 1 ? null : UsualPenaltyWindow));
        return asked with
        {
            Unset = SamplingFields.None,
            Temperature = Unless(SamplingFields.Temperature, own?.Temperature ?? file.Temperature) ?? asked.Temperature,
            TopK = Unless(SamplingFields.TopK, own?.TopK ?? file.TopK) ?? asked.TopK,
            TopP = Unless(SamplingFields.TopP, own?.TopP ?? file.TopP) ?? asked.TopP,
            MinP = Unless(SamplingFields.MinP, own?.MinP ?? file.MinP) ?? asked.MinP,
            TypicalP = Unless(SamplingFields.TypicalP, tag?.TypicalP) ?? asked.TypicalP,
            PresencePenalty = Unless(SamplingFields.PresencePenalty, presence) ?? asked.PresencePenalty,
            FrequencyPenalty = Unless(SamplingFields.FrequencyPenalty, tag?.FrequencyPenalty) ?? asked.FrequencyPenalty,
            Seed = Unless(SamplingFields.Seed, tag?.Seed) ?? asked.Seed,
            RepetitionPenalty = penalty ?? asked.RepetitionPenalty,
            PenaltyWindow = window is ModelSampling.WholeText ? null : window ?? asked.PenaltyWindow,
            LogitBias = WithSuppressed(WithTexts(asked, model), model),
            TextBias = null,
        };

        T? Unless<T>(SamplingFields given, T? value) where T : struct => asked.Unset.HasFlag(given) ? value : null;
    }

    private static ModelSampling? OfFile(ModelLease model) => CardsOf(model).FirstOrDefault()?.Sampling;

    private static IEnumerable<ModelCard> CardsOf(ModelLease model) => model.Cards.Any(card => !card.IsJoined) ? model.Cards.Where(card => !card.IsJoined) : model.Cards.Take(1);

    /// <summary>A bias that names a token's id counts before one that names its text.</summary>
    private static IReadOnlyDictionary<int, float>? WithTexts(SamplingOptions asked, ModelLease model)
    {
        if (asked.TextBias is not { } texts)
            return asked.LogitBias;
        var all = asked.LogitBias?.ToDictionary() ?? [];
        foreach (var (text, bias) in texts)
            foreach (var token in model.RequireTokenizer().Encode(text))
                all.TryAdd(token, bias);
        return all;
    }

    private static IReadOnlyDictionary<int, float>? WithSuppressed(IReadOnlyDictionary<int, float>? biases, ModelLease model)
    {
        Dictionary<int, float>? all = null;
        foreach (var token in CardsOf(model).SelectMany(card => card.Sampling?.Suppressed ?? []))
            if (token < model.RequireTokenizer().VocabularySize)
                (all ??= biases?.ToDictionary() ?? [])[token] = float.NegativeInfinity;
        return all ?? biases;
    }
}
