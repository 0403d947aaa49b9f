using Mesh.Contracts.Requests;

namespace Mesh.Features.Detached;

/// <summary>How an answer has ended. Both fields are stored.</summary>
/// <param name="Error">Null: its own last event tells the end, which may be a failure too.</param>
public sealed record AnswerEnd(string Status, AnswerError? Error)
{
    public const string Running = "running";

    public static readonly AnswerEnd Told = new("ended", null);

    public static readonly AnswerEnd Cancelled = new("cancelled", new("The answer was cancelled.", "invalid_request_error", null, "answer_cancelled"));

    public static readonly AnswerEnd Lost = Failed("answer_lost", "The router stopped before the answer was complete.");

    public bool IsCancelled => Status == Cancelled.Status;

    public static AnswerEnd Failed(string code, string message) => new("failed", new(message, "server_error", null, code));

    public static AnswerEnd Failed(ApiException error) => new("failed", new(error.Message, error.Type, error.Parameter, error.Code));
}

/// <summary>The fields of OpenAI's error object.</summary>
public sealed record AnswerError(string Message, string Type, string? Param, string? Code);

/// <param name="Events">How many there are so far.</param>
/// <param name="End">Null while it runs.</param>
/// <param name="IsElsewhere">Its events are only in the memory of another router, which does not tell their number or its own end.</param>
public sealed record AnswerState(string Id, int Events, AnswerEnd? End, bool IsElsewhere = false);

/// <summary>Some events of an answer, each with the blank line that ends it.</summary>
/// <param name="End">Set if none follows them.</param>
public sealed record EventPage(IReadOnlyList<byte[]> Events, AnswerEnd? End);
