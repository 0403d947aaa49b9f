using System.Text.Json;
using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.Ollama;

/// <summary>Reads the lines of <c>/api/chat</c> and <c>/api/generate</c>.</summary>
internal sealed class OllamaParser(ServerRequest request) : AnswerParser(request)
{
    /// <summary>After so many equal tokens, Ollama before 0.34 ends the reply without a last line. The server has not failed.</summary>
    private const int MaxRepeats = 30;
    private readonly PendingTokens _tokens = new(request);
    private string _last = "";
    private int _repeats, _written;
    private bool _endsAtRepeats;

    /// <summary>Notes whether this is the error with which later versions end a run of equal tokens.</summary>
    public bool EndsAtRepeats(string error) => _endsAtRepeats = error.Contains("token repeat limit", StringComparison.Ordinal);

    public override void Finish() =>
        Add(_endsAtRepeats || _repeats >= MaxRepeats ? new(ServerEventKind.End, "") { IsCut = true } : throw Faults.Truncated());

    protected override void Read(ReadOnlyMemory<byte> line)
    {
        using var document = JsonDocument.Parse(line);
        var chunk = document.RootElement;
        if (EndsAtRepeats(chunk.At("error").Text()))
        {
            Finish();
            return;
        }
        if (chunk.At("error").Exists())
            throw ErrorOf(chunk);
        var message = chunk.At("message");
        var text = (message.Exists() ? message.At("content") : chunk.At("response")).StrictText();
        var reasoning = (message.Exists() ? message : chunk).At("thinking").StrictText();
        var isDone = chunk.At("done").Flag() == true;
        _tokens.Read(chunk.At("logprobs"));
        if (reasoning + text is { Length: > 0 } piece)
        {
            (_repeats, _last) = (piece.AsSpan().Trim().SequenceEqual(_last.AsSpan().Trim()) ? _repeats + 1 : 1, piece);
            // With a schema, Ollama starts to count again after the reasoning.
            if (++_written > Request.TokenBound && !isDone)
            {
                Add(new(ServerEventKind.End, "") { IsCut = true });
                return;
            }
            Add(new(ServerEventKind.Reasoning, reasoning));
            Add(new(ServerEventKind.Text, text) { Tokens = _tokens.Take() });
        }
        foreach (var call in message.At("tool_calls").Items())
        {
            _tokens.Take();
            Add(new(ServerEventKind.Call, call.At("function").At("name").Text()));
            Add(new(ServerEventKind.Arguments, call.At("function").At("arguments") is var arguments && arguments.Exists() ? arguments.GetRawText() : "{}"));
        }
        if (isDone)
            Add(new(ServerEventKind.End, "")
            {
                IsCut = chunk.At("done_reason").Text() switch { "length" => true, "stop" => false, _ => throw Faults.Truncated() },
                Usage = new(chunk.At("prompt_eval_count").Int(), 0, Math.Max(chunk.At("eval_count").Int(), Math.Min(_written, Request.TokenBound))),
            });
    }
}
