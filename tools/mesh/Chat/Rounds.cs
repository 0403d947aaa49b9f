using System.Text;

namespace Mesh.Tool.Chat;

/// <summary>The model's turns of one answer, as they were streamed. Sent back unchanged, they are found in the prompt cache.</summary>
internal sealed class Rounds
{
    private const string Refused = "The user did not allow this call.", Stopped = "The call was stopped, so its result is not known.";

    private readonly List<Round> _rounds = [];
    private int _number;

    public ToolCall[] Waiting => [.. _rounds.LastOrDefault()?.Calls.Where(call => call.IsWaiting) ?? []];

    /// <summary>For the request that answers the waiting calls.</summary>
    public Message[] SoFar => [.. _rounds.SelectMany(round => MessagesOf(round, call => call.Output))];

    /// <summary>For later questions, which need a result for every call.</summary>
    public Message[] Closed => [.. _rounds.SelectMany(round => MessagesOf(round, call => call.Output ?? (call.IsWaiting ? Refused : Stopped)))];

    public void Add(ChunkDelta delta)
    {
        if (_rounds is not [.., { Calls: [] }])
            _rounds.Add(new());
        _rounds[^1].Text.Append(delta.Content);
        _rounds[^1].Reasoning.Append(delta.ReasoningContent);
    }

    /// <returns>The call as it was before. Null: it is new.</returns>
    public ToolCall? Add(ToolCall call)
    {
        // Round 0 answers the last request's calls, and each request counts from 1 again.
        if (_rounds is [] || (_rounds[^1].Calls is not [] && call.Round != 0 && call.Round != _number))
            _rounds.Add(new());
        var calls = _rounds[^1].Calls;
        var before = calls.Find(known => known.Id == call.Id);
        _number = call.Round;
        if (before is null)
            calls.Add(call);
        else
            calls[calls.IndexOf(before)] = call;
        return before;
    }

    /// <summary>From now on the call may have run, even if the request breaks off.</summary>
    public void Approve(ToolCall call) => Add(call with { Round = 0, Status = "running" });

    private static IEnumerable<Message> MessagesOf(Round round, Func<ToolCall, string?> output) =>
        round.Calls is [] ? round.Text.Length == 0 ? [] : [new("assistant", round.Text.ToString())]
        : [
            new("assistant", round.Text.ToString()) { Reasoning = round.Reasoning.ToString(), Calls = [.. round.Calls] },
            .. round.Calls.Where(call => output(call) is not null).Select(call => new Message("tool", output(call)!) { CallId = call.Id }),
        ];

    private sealed class Round
    {
        public StringBuilder Text { get; } = new();
        public StringBuilder Reasoning { get; } = new();
        public List<ToolCall> Calls { get; } = [];
    }
}
