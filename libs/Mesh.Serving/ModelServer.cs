using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>The one way of a request for text: a lease on its model, its prompts, the filters, the token loop. Safe for concurrent use.</summary>
public sealed class ModelServer
{
    private readonly AnswerPlanner _planner;
    private readonly AnswerStep _answer;

    /// <param name="filters">The first is the outermost.</param>
    /// <param name="maxTokens">Most tokens of an answer whose request names no limit, 1 or more.</param>
    public ModelServer(ModelDirectory models, IEnumerable<IAnswerFilter> filters, int maxTokens, TimeProvider time, ILogger<ModelServer> log)
    {
        IAnswerFilter[] all = [.. filters];
        _planner = new(models, all, maxTokens);
        var parts = new PartRouter(_planner, [.. all.SkipWhile(filter => !filter.Routes)], new(time, log), log);
        _answer = all.TakeWhile(filter => !filter.Routes).Before(parts.RunAsync);
    }

    /// <summary>Writes the request's events to <paramref name="sink"/>, and ends after the last one.</summary>
    /// <exception cref="ApiException">It is refused or has failed, before or after the first event.</exception>
    public async Task AnswerAsync(AnswerRequest request, IAnswerSink sink, CancellationToken cancellationToken) =>
        await AnswerPlanner.RunAsync(await _planner.PlanAsync(request, sink, cancellationToken), _answer, sink, cancellationToken);
}
