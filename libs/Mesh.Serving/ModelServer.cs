using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Pools.Metering;
using Mesh.Serving.Answers;
using Mesh.Serving.Consensus;
using Mesh.Serving.Racing;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Mesh.Templates;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>The one way of a request for text: a lease on its model, its prompts, the filters, the source of the answer. Safe for concurrent use.</summary>
public sealed class ModelServer
{
    private readonly ModelDirectory _models;
    private readonly IAnswerFilter[] _filters;
    private readonly ImagePlanner? _images;
    private readonly AnswerPlanner _planner;
    private readonly IRoutingFilter[] _routing;
    private readonly CompletionRunner _runner;
    private readonly ILogger _log;

    /// <param name="filters">The first is the outermost.</param>
    /// <param name="routing">The routing filters, in their order.</param>
    /// <param name="maxTokens">The token limit of an answer whose request names none, 1 or more.</param>
    /// <param name="images">Null: every model answers as one without a projector.</param>
    /// <param name="maxImageTokens">Of one image, 64 to 4,096. Null: what suits the encoders.</param>
    public ModelServer(
        ModelDirectory models, IEnumerable<IAnswerFilter> filters, IEnumerable<IRoutingFilter> routing, int maxTokens, TimeProvider time, ILogger<ModelServer> log,
        IImageLoader? images = null, int? maxImageTokens = null)
        : this(models, filters, routing, new AnswerSources(new(time, log), new(time, log)), maxTokens, time, log, images, maxImageTokens)
    {
    }

    internal ModelServer(
        ModelDirectory models, IEnumerable<IAnswerFilter> filters, IEnumerable<IRoutingFilter> routing, IAnswerSource source, int maxTokens, TimeProvider time, ILogger log,
        IImageLoader? images = null, int? maxImageTokens = null)
    {
        (_models, _filters, _routing, _images) = (models, [.. filters], [.. routing], images is null ? null : new(images, maxImageTokens, time));
        (_planner, _log) = (new(models, _routing, maxTokens, _images), log);
        _runner = new(source, new(_planner), new(models), time, log);
    }

    /// <summary>Writes the request's events to <paramref name="sink"/>, and ends after the last one.</summary>
    /// <exception cref="ApiException">The request is refused or has failed, before or after the first event.</exception>
    public async Task AnswerAsync(AnswerRequest request, IAnswerSink sink, CancellationToken cancellationToken, IRequestMeter? meter = null)
    {
        RaceRules.Check(request, _models);
        if (ConsensusPlan.Of(request, _models) is { } plan)
        {
            await using var consensus = new ConsensusSource(_models, _planner, _images, RouteAndRunAsync, meter, _log, cancellationToken);
            await FilterAsync(await consensus.PlanAsync(plan, sink), sink, consensus.WriteAsync, cancellationToken);
            return;
        }
        var run = await MemoryPlanner.ChooseAsync(request, one => _planner.PlanAsync(one, meter, sink, cancellationToken), _ => true);
        using var lease = run.Model;
        run.Samples = RaceRules.SamplesOf(request, _models);
        await FilterAsync(run, sink, RouteAndRunAsync, cancellationToken);
    }

    /// <inheritdoc cref="AnswerPlanner.CountAsync"/>
    public Task<int> CountAsync(AnswerRequest request, ModelLease model, CancellationToken cancellationToken) =>
        _planner.CountAsync(request, model, cancellationToken);

    /// <summary>The turns with their images' tokens, for a count. If the lease sees, that loads its model.</summary>
    /// <exception cref="ApiException">An image is refused, or no expert could read it.</exception>
    public async Task<IReadOnlyList<ChatTurn>> TokenizeImagesAsync(IReadOnlyList<ChatTurn> turns, ModelLease model, CancellationToken cancellationToken)
    {
        AnswerInput input = new AnswerInput.Chat("messages", turns);
        ImageRefusal.Check(input.Images, model);
        if (model.Sees && _images is not null)
            (input, _) = await _images.PlanAsync(input, model, new HashSet<ExpertPeer>(), cancellationToken);
        return ((AnswerInput.Chat)input).Turns;
    }

    private async Task FilterAsync(AnswerRun whole, IAnswerSink sink, AnswerStep source, CancellationToken cancellationToken)
    {
        var filtered = _filters.Reverse().Aggregate(source, (next, filter) => (run, to, stop) => filter.RunAsync(run, to, next, stop));
        try
        {
            await filtered(whole, sink, cancellationToken);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && whole.Model.StopReason is { } reason)
        {
            throw reason;
        }
    }

    private async Task RouteAndRunAsync(AnswerRun whole, IAnswerSink sink, CancellationToken cancellationToken)
    {
        using var parts = new PartRouter(whole, _planner, _routing, _log);
        try
        {
            await parts.RouteFirstAsync(sink, cancellationToken);
            await _runner.RunAsync(parts, sink, cancellationToken);
        }
        // Only the lease that has entered the queue knows of a halt, and the first part may have its own.
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && parts.First.Model.StopReason is { } reason)
        {
            throw reason;
        }
    }
}
