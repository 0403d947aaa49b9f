using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Queueing;
using Mesh.Serving.Answers;

namespace Mesh.Serving.Running;

/// <summary>
/// Where the text, reasoning and calls of an answer come from. Filters, parts, the queue, halts and the reader's pace are above a source, so they apply to each alike.
/// It adds each as an <see cref="AnswerPiece"/>, with a token id where it has one. Safe for concurrent use.
/// </summary>
internal interface IAnswerSource
{
    /// <summary>
    /// Adds to the choice or takes back from it, and yields an event after each change. The source leaves the choice alone until the next event is asked for.
    /// The events end when the choice has finished, or with the end of a part that is not the last.
    /// </summary>
    /// <exception cref="ApiException">The source cannot obey the request, or has failed.</exception>
    IAsyncEnumerable<AnswerEvent.Grown> WriteAsync(ChoiceRequest request, CancellationToken cancellationToken);

    /// <summary>Puts the prompt before the choice's text, with its log-probabilities where they are asked for.</summary>
    /// <exception cref="ApiException">The source cannot give those log-probabilities.</exception>
    Task EchoAsync(AnswerRun run, CompletionChoice choice, CancellationToken cancellationToken);
}

/// <summary>What a source is asked to write: one choice, or one part of it.</summary>
/// <param name="Run">The routed run of the whole answer, or of the part.</param>
/// <param name="Observer">Is told which experts and replicas take part.</param>
/// <param name="MaxTokens">1 or more.</param>
/// <param name="IsLast">The choice ends with this request. Otherwise it ends only at a stop string or at the plan's token limit.</param>
internal sealed record ChoiceRequest(AnswerRun Run, Completion Completion, CompletionChoice Choice, IChoiceObserver Observer, int MaxTokens, bool IsLast)
{
    /// <summary>The request's places in the queue. A source that can pause asks it when.</summary>
    public QueueSlot? Slot { get; init; }

    /// <inheritdoc cref="GenerationRequest.OnProgress"/>
    public Func<PromptProgress, CancellationToken, ValueTask>? OnProgress { get; init; }
}
