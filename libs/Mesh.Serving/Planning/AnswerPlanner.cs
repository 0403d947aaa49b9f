using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Mesh.Templates;

namespace Mesh.Serving.Planning;

/// <summary>Begins the run of a request: leases its model, writes and checks its prompts, and has the model loaded.</summary>
/// <param name="filters">The routing filters, in their order.</param>
/// <param name="defaultTokens">The token limit of an answer whose request names none.</param>
/// <param name="loader">Null: every model answers as one without a projector.</param>
/// <param name="maxImageTokens">Of one image, 64 to 4,096. Null: what suits the encoders.</param>
public sealed class AnswerPlanner(
    ModelDirectory models, IRoutingFilter[] filters, int defaultTokens, TimeProvider time, IImageLoader? loader = null, int? maxImageTokens = null)
{
    /// <summary>Memory is set aside for an answer of so many tokens. For a longer one the workers report that their caches have grown.</summary>
    private const int UsualAnswer = 256;

    /// <summary>The limit for one request with several prompts. Answers that have no place in the queue follow the others.</summary>
    private const int MaxAnswers = 256;

    internal ImagePlanner? Images { get; } = loader is null ? null : new(loader, maxImageTokens, time);

    internal ModelDirectory ModelsOf(InferenceContext context) => context.TrialModels ?? models;

    /// <summary>The caller disposes the run's lease.</summary>
    /// <param name="handedOver">The id of the answer that the request is a part of, and the only experts that may write it. Null for a request of its own.</param>
    /// <exception cref="ApiException">The request is refused.</exception>
    internal async Task<AnswerRun> PlanAsync(InferenceContext context, (string Id, IReadOnlyList<string>? Experts)? handedOver = null)
    {
        var (request, settings, meter, cancellationToken) = (context.Request, context.Request.Settings, context.Meter, context.Cancellation);
        var needs = new ModelNeeds(ModelUse.Write, handedOver?.Experts ?? settings.Ensemble?.Experts, KeepAlive: settings.KeepAlive)
        {
            Meter = meter,
            Requester = request.Requester,
            OwnMachines = settings.Ensemble is { OwnMachines: true },
            SpareOnly = settings.SpareOnly,
            IsBackground = settings is { Kind: RequestKind.Background, IsCheck: false } or { Kind: RequestKind.ReadAhead },
            ChoosesGate = settings.Ensemble is { } own && (own.GateHash ?? own.Settings["gate"]) is not null,
            HasImages = Images is not null && request.Input.Images.Any(),
            KeepsFamily = settings is { StopTokens.Count: > 0 } or { Sampling.LogitBias.Count: > 0 } || request.Input is AnswerInput.Chat { Before.Parts.Count: > 0 },
        };
        var model = await context.WaitAsync(ModelsOf(context).LeaseAsync(settings.Model, needs, cancellationToken).AsTask());
        try
        {
            var readers = new HashSet<ExpertPeer>();
            request = await context.WaitAsync(RepairAsync(context, model, readers));
            var maxTokens = Math.Min(request.Settings.MaxTokens ?? Math.Min(request.DefaultMaxTokens, defaultTokens), request.TokenCeiling);
            request = AddedTextCheck.Apply(request, model, maxTokens);
            if (model.Tokenizer is null)
            {
                if (settings.Kind == RequestKind.ReadAhead)
                    throw ApiErrors.Unsupported(CompletionSettings.ReadAheadField,
                        $"Unsupported value: '{CompletionSettings.ReadAheadField}' is for the mesh's own models. Another server would not give way to a question.");
                var forServers = ServerRequests.Of(request);
                meter?.OnPrompt(0, maxTokens);
                CheckCount(settings, model, forServers.Count);
                await model.LoadAsync(0, 0, cancellationToken);
                return new(new(request, forServers, maxTokens, handedOver?.Id), model);
            }
            var prompts = PromptWriter.Write(request, model, out var loss);
            meter?.OnPrompt(prompts.Sum(prompt => prompt.Length), maxTokens);
            Check(request, model, prompts);
            // The token loop cuts these.
            if (Options(request, model).SlideAnchor is not null && ContextWindow.Of(model.Cards) is > 0 and var window)
                loss = loss.Max(new(0, prompts.Count(prompt => prompt.Length > window)));
            if (loss != default)
                await context.Sink.WriteAsync(new AnswerEvent.Shortened(loss), cancellationToken);
            if (model.NeedsDraw)
                model.Draw(prompts.MaxBy(p => p.Length)!, request.SaltedOwner, settings.Sampling.Seed, Options(request, model),
                    await FavouritesAsync(request, model.Pool, cancellationToken));
            if (request.Begun is { } begun)
                Continuations.CheckPlanned(new(new(request, model, prompts, maxTokens), model), begun.Origin);
            var overflow = await context.WaitAsync(LoadAsync(request, model, prompts, maxTokens, cancellationToken));
            return new(new(request, model, prompts, maxTokens, handedOver?.Id, loss), model) { Overflow = overflow, ImageReaders = readers };
        }
        catch
        {
            model.Dispose();
            throw;
        }
    }

    /// <summary>Decides who answers: for a whole question, and again for each part or member.</summary>
    internal async Task RouteAsync(AnswerRun run, CancellationToken cancellationToken)
    {
        run.SharedObservers = run.Observers;
        foreach (var filter in filters)
            await filter.RouteAsync(run, cancellationToken);
    }

    /// <summary>The turns with their images' tokens, for a count. If the lease sees, that loads its model.</summary>
    /// <exception cref="ApiException">An image is refused, or no expert could read it.</exception>
    public async Task<IReadOnlyList<ChatTurn>> TokenizeImagesAsync(
        IReadOnlyList<ChatTurn> turns, ModelLease model, RequestOrigin? origin, CancellationToken cancellationToken)
    {
        AnswerInput input = new AnswerInput.Chat("messages", turns);
        ImageRefusal.Check(input.Images, model);
        if (model.Sees && Images is not null)
            (input, _) = await Images.PlanAsync(input, model, new HashSet<ExpertPeer>(), origin, cancellationToken);
        return ((AnswerInput.Chat)input).Turns;
    }

    /// <summary>The tokens of a conversation's prompt, as an answer would report them.</summary>
    /// <exception cref="ApiException">The request is refused, or nobody could count it.</exception>
    public async Task<int> CountAsync(InferenceContext context, ModelLease model)
    {
        var request = await RepairAsync(context, model, []);
        return model.Tokenizer is not null ? PromptWriter.Write(request, model)[0].Length : await model.AskServersAsync(attempt =>
        {
            var template = new ServerTemplate(ServerRequests.Of(request)[0], attempt);
            return template.OfferAsync(((AnswerInput.Chat)request.Input).Turns, template.CountAsync);
        }, context.Cancellation);
    }

    /// <summary>What every source gets: the model's defaults, an end to repeated calls, and images that can be read.</summary>
    private async Task<AnswerRequest> RepairAsync(InferenceContext context, ModelLease model, HashSet<ExpertPeer> readers)
    {
        var request = TagDefaults.Apply(context.Request, model, defaultTokens);
        if (request.Input is AnswerInput.Chat chat)
        {
            var form = ThinkingDefaults.Apply(request.Settings.Form, model).After(chat.Turns, model.KnowsCalls);
            request = request with { Settings = request.Settings with { Form = form } };
        }
        ImageRefusal.Check(request.Input.Images, model);
        var (input, files) = model.Sees
            ? await Images!.PlanAsync(request.Input, model, readers, context.Origin, context.Cancellation)
            : (request.Input, request.Images);
        return request with { Input = input, Images = files, LeavesOutImages = request.LeavesOutImages || files.Count < request.Input.Images.Count() };
    }

    private async Task<List<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken)
    {
        var favourites = new List<string>();
        foreach (var filter in filters)
            favourites.AddRange(await filter.FavouritesAsync(request, pool, cancellationToken));
        return favourites;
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
        var (settings, field, size) = (request.Settings, request.Input.Field, model.RequireTokenizer().VocabularySize);
        if (prompts.Any(p => p.Length == 0))
            throw ApiErrors.Invalid(field, $"Invalid '{field}': it has no tokens.", "empty_prompt");
        if (prompts.Any(p => ImageCells.IsCell(p[^1])))
            throw ApiErrors.Invalid(field, $"Invalid '{field}': it ends with an image. Add text after the image.");
        if (model.Sees && settings.Echo)
            throw ApiErrors.Invalid("echo", "Invalid 'echo': a prompt with images cannot be echoed.");
        PromptLimits.CheckTokens(prompts, field, model.Cards);
        CheckCount(settings, model, prompts.Count);
        if (settings.Sampling.LogitBias?.Keys.FirstOrDefault(t => t >= size, -1) is >= 0 and var unknown)
            throw ApiErrors.Invalid("logit_bias", $"Invalid key in 'logit_bias': {unknown}. Expected token ids from 0 to {size - 1}.");
        var least = settings.LeastTokens == int.MaxValue ? "ignore_eos" : "min_tokens";
        if (settings.LeastTokens > 0 && settings.Form is { Grammar: not null } or { Tools: not null })
            throw ApiErrors.Invalid(least, $"Invalid '{least}': it cannot be combined with structured output or tools.");
    }

    private static void CheckCount(CompletionSettings settings, ModelLease model, int prompts)
    {
        var maxConcurrent = model.Pool.Queue.Limits.MaxConcurrent;
        var (answers, count) = (prompts * settings.Candidates, settings.Candidates > settings.Choices ? "best_of" : "n");
        if ((prompts > 1 ? Math.Max(maxConcurrent, MaxAnswers) : maxConcurrent) is var allowed && answers > allowed)
            throw ApiErrors.Invalid(count, $"Invalid '{count}': {answers} completions in one request. Expected at most {allowed}.", "integer_above_max_value");
    }
}
