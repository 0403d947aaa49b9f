using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>The one way of a request for text: a lease on its model, its prompts, the filters, the token loop. Safe for concurrent use.</summary>
public sealed class ModelServer
{
    /// <summary>Memory is set aside for an answer of so many tokens. For a longer one the workers report that their caches have grown.</summary>
    private const int UsualAnswer = 256;

    private readonly ModelDirectory _models;
    private readonly int _maxTokens;
    private readonly IAnswerFilter[] _filters;
    private readonly AnswerStep _answer;

    /// <param name="filters">The first is the outermost.</param>
    /// <param name="maxTokens">Most tokens of an answer whose request names no limit, 1 or more.</param>
    public ModelServer(ModelDirectory models, IEnumerable<IAnswerFilter> filters, int maxTokens, TimeProvider time, ILogger<ModelServer> log)
    {
        (_models, _maxTokens, _filters) = (models, maxTokens, [.. filters]);
        _answer = Enumerable.Reverse(_filters).Aggregate<IAnswerFilter, AnswerStep>(
            new CompletionRunner(time, log).RunAsync, (next, filter) => (plan, sink, cancellationToken) => filter.RunAsync(plan, sink, next, cancellationToken));
    }

    /// <summary>Writes the request's events to <paramref name="sink"/>, and ends after the last one.</summary>
    /// <exception cref="ApiException">It is refused or has failed, before or after the first event.</exception>
    public async Task AnswerAsync(AnswerRequest request, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var settings = request.Settings;
        var needs = new ModelNeeds(ModelUse.Write, settings.Ensemble?.Experts, KeepAlive: settings.KeepAlive) { OwnMachines = settings.Ensemble is { OwnMachines: true } };
        using var model = await AwaitModelAsync(_models.LeaseAsync(settings.Model, needs, cancellationToken).AsTask(), sink, cancellationToken);
        var prompts = PromptWriter.Write(request, model);
        Check(request, model, prompts);
        if (model.NeedsDraw)
            model.Draw(prompts.MaxBy(prompt => prompt.Length)!, settings.Sampling.Seed, Options(request, model), await FavouritesAsync(request, model.Pool, cancellationToken));
        var maxTokens = settings.MaxTokens ?? Math.Min(request.DefaultMaxTokens, _maxTokens);
        var overflow = await AwaitModelAsync(LoadAsync(request, model, prompts, maxTokens, cancellationToken), sink, cancellationToken);
        try
        {
            await _answer(new(request, model, prompts, maxTokens) { Overflow = overflow }, sink, cancellationToken);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && model.StopReason is { } reason)
        {
            throw reason;
        }
    }

    private async Task<List<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken)
    {
        var favourites = new List<string>();
        foreach (var filter in _filters)
            favourites.AddRange(await filter.FavouritesAsync(request, pool, cancellationToken));
        return favourites;
    }

    /// <summary>The work is awaited even if the reader has left: a lease that nobody disposes would keep its model loaded for ever.</summary>
    private static async Task<T> AwaitModelAsync<T>(Task<T> work, IAnswerSink sink, CancellationToken cancellationToken)
    {
        if (!work.IsCompleted)
            await sink.WriteAsync(new AnswerEvent.Loading(), cancellationToken).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await work;
    }

    /// <summary>No model is loaded or unloaded for a prompt that is too long. The token loop judges those of a loaded one.</summary>
    /// <returns>The refusal of such a prompt.</returns>
    private static async Task<ApiException?> LoadAsync(AnswerRequest request, ModelLease model, IReadOnlyList<int[]> prompts, int maxTokens, CancellationToken cancellationToken)
    {
        var (longest, widest) = (prompts.Max(p => p.Length), ContextWindow.Of(model.Cards));
        var isTooLong = widest > 0 && longest > widest && Options(request, model).SlideAnchor is null;
        if (isTooLong && !model.WasLoaded)
            return ApiErrors.ContextLength(request.Input.Field, longest, widest, model.Cards.First(card => card.ContextLength == widest).ContextLimit);
        await model.LoadAsync(longest, isTooLong ? 0 : prompts.Sum(p => (long)p.Length + Math.Min(maxTokens, UsualAnswer)) * request.Settings.Candidates, cancellationToken);
        return null;
    }

    private static EnsembleOptions Options(AnswerRequest request, ModelLease model) =>
        request.Settings.Ensemble is { Settings.IsEmpty: false } own ? own.Over(model.Routing.Current.Options) : model.Routing.Current.Options;

    private static void Check(AnswerRequest request, ModelLease model, IReadOnlyList<int[]> prompts)
    {
        var (settings, field, size, most) = (request.Settings, request.Input.Field, model.Tokenizer.VocabularySize, model.Pool.Queue.Limits.MaxConcurrent);
        if (prompts.Any(p => p.Length == 0))
            throw ApiErrors.Invalid(field, $"Invalid '{field}': it has no tokens.", "empty_prompt");
        PromptLimits.CheckTokens(prompts, field, model.Cards);
        var (answers, count) = (prompts.Count * settings.Candidates, settings.Candidates > settings.Choices ? "best_of" : "n");
        if (answers > most)
            throw ApiErrors.Invalid(count, $"Invalid '{count}': {answers} completions in one request. Expected at most {most}.", "integer_above_max_value");
        if (settings.Sampling.LogitBias?.Keys.FirstOrDefault(t => t >= size, -1) is >= 0 and var unknown)
            throw ApiErrors.Invalid("logit_bias", $"Invalid key in 'logit_bias': {unknown}. Expected token ids from 0 to {size - 1}.");
        var least = settings.LeastTokens == int.MaxValue ? "ignore_eos" : "min_tokens";
        if (settings.LeastTokens > 0 && settings.Form is { Grammar: not null } or { Tools: not null })
            throw ApiErrors.Invalid(least, $"Invalid '{least}': it cannot be combined with structured output or tools.");
    }
}
