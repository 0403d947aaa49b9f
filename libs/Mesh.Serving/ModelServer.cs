using Mesh.Chat;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>The one way of a request for text: a lease on its model, its prompts, the filters, the source of the answer. Safe for concurrent use.</summary>
public sealed class ModelServer
{
    private readonly ModelDirectory _models;
    private readonly ImagePlanner? _images;
    private readonly AnswerPlanner _planner;
    private readonly IRoutingFilter[] _routing;
    private readonly CompletionRunner _runner;
    private readonly AnswerStep _filtered;
    private readonly ILogger _log;

    /// <param name="filters">The first is the outermost.</param>
    /// <param name="routing">The routing filters, in their order.</param>
    /// <param name="maxTokens">The token limit of an answer whose request names none, 1 or more.</param>
    /// <param name="images">Null: every model answers as one without a projector.</param>
    public ModelServer(
        ModelDirectory models, IEnumerable<IAnswerFilter> filters, IEnumerable<IRoutingFilter> routing, int maxTokens, TimeProvider time, ILogger<ModelServer> log,
        IImageLoader? images = null)
        : this(models, filters, routing, new TokenLoopSource(time, log), maxTokens, time, log, images)
    {
    }

    internal ModelServer(
        ModelDirectory models, IEnumerable<IAnswerFilter> filters, IEnumerable<IRoutingFilter> routing, IAnswerSource source, int maxTokens, TimeProvider time, ILogger log,
        IImageLoader? images = null)
    {
        (_routing, _models, _images) = ([.. routing], models, images is null ? null : new(images, time));
        (_planner, _runner, _log) = (new(models, _routing, maxTokens, _images), new(source, time), log);
        _filtered = filters.Reverse().Aggregate((AnswerStep)RouteAndRunAsync, (next, filter) => (run, sink, stop) => filter.RunAsync(run, sink, next, stop));
    }

    /// <summary>Writes the request's events to <paramref name="sink"/>, and ends after the last one.</summary>
    /// <exception cref="ApiException">The request is refused or has failed, before or after the first event.</exception>
    public async Task AnswerAsync(AnswerRequest request, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var whole = await _planner.PlanAsync(request, sink, cancellationToken);
        using var model = whole.Model;
        try
        {
            await _filtered(whole, sink, cancellationToken);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && model.StopReason is { } reason)
        {
            throw reason;
        }
    }

    /// <summary>The tokens of a conversation, with its template, tools and images. Only images have the model loaded.</summary>
    /// <exception cref="ApiException">The model cannot read it.</exception>
    public async Task<int> CountAsync(AnswerRequest request, CancellationToken cancellationToken)
    {
        var hasImages = _images is not null && request.Input.Images.Any();
        var needs = new ModelNeeds(ModelUse.Inspect, request.Settings.Ensemble?.Experts)
        {
            HasImages = hasImages,
            OwnMachines = hasImages && request.Settings.Ensemble is { OwnMachines: true },
        };
        using var model = await _models.LeaseAsync(request.Settings.Model, needs, cancellationToken);
        ImageRefusal.Check(request.Input.Images, model);
        if (model.Sees)
            request = await _images!.PlanAsync(request, model, new HashSet<ExpertPeer>(), cancellationToken);
        var chat = (AnswerInput.Chat)request.Input;
        return ChatPrompt.Encode(model.Tokenizer, TagDefaults.Turns(chat.Turns, model), request.Settings.Form, chat.End).Length;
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
