using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Hosted;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Answers;

/// <summary>
/// What a protocol hears of a request, in this order: <see cref="Labelled"/>, <see cref="Started"/>, for each choice of a stream <see cref="Grown"/> after every
/// token and then <see cref="Closed"/>, <see cref="Finished"/>, <see cref="Receipt"/>. A failure is an exception instead of what was to come.
/// Where the mesh runs tools, each round has its own <see cref="Labelled"/>, <see cref="Started"/> and tokens. <see cref="ToolStep"/>s come between them.
/// </summary>
public abstract record AnswerEvent
{
    /// <summary>
    /// The request waits for its model or its budget, which can take minutes.
    /// It comes before <see cref="Started"/>, if at all, and may come again. Writing it must not fail.
    /// </summary>
    public sealed record Loading : AnswerEvent;

    /// <summary>An early <see cref="Completion.Loss"/>, because a stream's headers may go out while the request waits for its model or its turn.</summary>
    public sealed record Shortened(PromptLoss Loss) : AnswerEvent;

    /// <summary>The label that the answer will have.</summary>
    public sealed record Labelled(AnswerLabel Label) : AnswerEvent;

    /// <summary>A field for the <c>mesh</c> object of the response. It comes before <see cref="Closed"/> and <see cref="Finished"/>.</summary>
    public sealed record Noted(string Name, byte[] Json) : AnswerEvent
    {
        /// <summary>The name of a list of sentences about the request's tools.</summary>
        public const string ToolWarnings = "tool_warnings";
    }

    /// <summary>The request has its places in the queue.</summary>
    public sealed record Started(Completion Completion) : AnswerEvent;

    /// <summary>More of the prompt has been read. Only where <see cref="CompletionSettings.ShowsProgress"/> is set.</summary>
    public sealed record Progressed(CompletionChoice Choice, PromptProgress Progress) : AnswerEvent;

    /// <summary>The choice holds what is new since its last event, which may be nothing. It forgets that once the event is written.</summary>
    /// <param name="Withdrawal">What the reader has to drop first; only where <see cref="CompletionSettings.Events"/> is set.</param>
    public sealed record Grown(CompletionChoice Choice, Withdrawal? Withdrawal = null) : AnswerEvent;

    /// <summary>What the mesh does with its own tools. It comes after the first <see cref="Started"/>.</summary>
    public abstract record ToolStep : AnswerEvent;

    /// <summary>The tools of an MCP server that the model is offered.</summary>
    /// <param name="Error">Why the server has none. Null: it has answered.</param>
    public sealed record Listed(string Server, IReadOnlyList<ListedTool> Tools, string? Error) : ToolStep;

    /// <summary>The passages of earlier file searches that the model reads again, and so may cite.</summary>
    public sealed record Carried(IReadOnlyList<SearchSource> Sources) : ToolStep;

    /// <summary>The choice has ended in calls, which come next. If no other round follows, it is also the answer's last.</summary>
    public sealed record RoundEnded(CompletionChoice Choice) : ToolStep;

    /// <summary>A call is new, or has ended.</summary>
    public sealed record Called(HostedCall Call) : ToolStep;

    /// <summary>The choice has ended.</summary>
    public sealed record Closed(CompletionChoice Choice) : AnswerEvent;

    /// <summary>All choices are there, and the places in the queue are free again.</summary>
    public sealed record Finished(Completion Completion) : AnswerEvent;

    /// <param name="Json">The proof of what the answer was made of.</param>
    public sealed record Receipt(byte[] Json) : AnswerEvent;
}

/// <summary>Takes the events of one request. Calls never overlap.</summary>
public interface IAnswerSink
{
    /// <summary>For work whose events nobody reads.</summary>
    static IAnswerSink None { get; } = new Unread();

    /// <returns>Not completed while the reader is too far behind. The request gives up its places in the queue meanwhile.</returns>
    ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken);

    private sealed class Unread : IAnswerSink
    {
        public ValueTask WriteAsync(AnswerEvent next, CancellationToken cancellationToken) => default;
    }
}

/// <summary>An answer's label: at least derived, and as bad as the worst part of what it answers.</summary>
/// <param name="Override">What allowed its quarantined part.</param>
public sealed record AnswerLabel(Label Label, UsedOverride? Override = null);

/// <summary>An override that an answer was made with.</summary>
/// <param name="Id">Of its entry in the ledger.</param>
public sealed record UsedOverride(string Id, string Member, string Reason);

/// <summary>A request contains a quarantined value, and no override allows it.</summary>
/// <param name="hash">Of the value.</param>
public sealed class QuarantinedException(string hash, string message) : ApiException(ErrorKind.Invalid, message, code: ApiErrors.QuarantinedValue)
{
    public string Hash { get; } = hash;
}
