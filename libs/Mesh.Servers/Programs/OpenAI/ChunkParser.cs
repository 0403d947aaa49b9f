using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <summary>Reads the server-sent events of OpenAI's chats and texts, and of llama-server's <c>/infill</c>.</summary>
internal sealed class ChunkParser(ServerRequest request) : AnswerParser(request)
{
    private readonly PendingTokens _tokens = new(request);
    private ServerUsage? _usage;
    private bool? _isCut;
    private int _callIndex = -1, _written;
    private string _callId = "";

    /// <summary>Of a call whose arguments have not begun. It may come in pieces.</summary>
    private string? _name;

    /// <summary>The server did not get the request's limit. So the answer is cut here, where a chunk counts as one token.</summary>
    public bool AppliesLimit { get; set; }

    /// <summary>The server obeys the <see cref="ServerRequest.CacheSalt"/>. Otherwise its cached tokens would tell what other users have asked.</summary>
    public bool IsSalted { get; set; }

    public override void Finish()
    {
        BeginCall();
        Add(new(ServerEventKind.End, "") { IsCut = _isCut ?? throw Faults.Truncated(), Usage = _usage });
    }

    protected override void Read(ReadOnlyMemory<byte> line)
    {
        // Older builds of llama-server have a field of their own for errors, and LM Studio sends some as plain JSON.
        var isError = line.Span.StartsWith("error:"u8);
        if (isError || line.Span.StartsWith("data:"u8))
            line = line[(line.Span.IndexOf((byte)':') + 1)..].TrimStart((byte)' ');
        else if (!line.Span.StartsWith("{\"error\""u8))
            return;
        if (line.Span.SequenceEqual("[DONE]"u8))
            Finish();
        else if (!line.IsEmpty)
        {
            using var chunk = JsonDocument.Parse(line);
            ReadChunk(isError || chunk.RootElement.At("error").Exists() ? throw ErrorOf(chunk.RootElement) : chunk.RootElement);
        }
    }

    private void ReadChunk(JsonElement chunk)
    {
        ReadUsage(chunk.At("usage"), chunk.At("timings"));
        var choice = chunk.At("choices").First();
        var delta = choice.At("delta");
        if (choice.At("message").Exists() && !delta.Exists())
            throw Faults.Invalid("a whole answer instead of a stream");
        _tokens.Read(choice.Exists() ? choice.At("logprobs") : chunk.At("completion_probabilities"));
        var text = (delta.Exists() ? delta.At("content") : choice.Exists() ? choice.At("text") : chunk.At("content")).StrictText() + delta.At("refusal").StrictText();
        var reasoning = (delta.At("reasoning_content").Exists() ? delta.At("reasoning_content") : delta.At("reasoning")).StrictText();
        var hasToken = text.Length + reasoning.Length > 0 || delta.At("tool_calls").First().Exists();
        if (hasToken && AppliesLimit && ++_written > Request.TokenBound)
        {
            _isCut = true;
            Finish();
            return;
        }
        var tokens = hasToken ? _tokens.Take() : null;
        Add(new(ServerEventKind.Reasoning, reasoning) { Usage = _usage });
        Add(new(ServerEventKind.Text, text) { Usage = _usage, Tokens = tokens });
        foreach (var call in delta.At("tool_calls").Items())
            ReadCall(call);
        _isCut = (choice.Exists() ? choice.At("finish_reason") : chunk.At("stop_type")).StrictText() switch
        {
            "" => _isCut,
            "length" or "limit" or "model_length" or "repetition" => true,
            "stop" or "tool_calls" or "eos" or "eos_token" or "word" or "stop_sequence" => false,
            "content_filter" => throw ApiErrors.Invalid(PromptField, "The content filter of the model's server ended the answer.", "content_filter"),
            var other => throw new ServerException($"It gave up the answer, with the reason '{ForeignText.Error(other, Key)}'."),
        };
    }

    private void ReadUsage(JsonElement usage, JsonElement timings)
    {
        if (usage.Exists())
            _usage = new(usage.At("prompt_tokens").Int(), usage.At("prompt_tokens_details").At("cached_tokens").Int(), usage.At("completion_tokens").Int())
            {
                AcceptedPrediction = usage.At("completion_tokens_details").At("accepted_prediction_tokens").Int(),
                RejectedPrediction = usage.At("completion_tokens_details").At("rejected_prediction_tokens").Int(),
            };
        else if (timings.At("cache_n").Exists() && timings.At("cache_n").Int() is >= 0 and var cached)
            _usage = new(cached + timings.At("prompt_n").Int(), cached, timings.At("predicted_n").Int());
        if (_usage is { } told && !IsSalted && Request.CacheSalt is not null)
            _usage = told with { CachedTokens = 0 };
    }

    private void ReadCall(JsonElement call)
    {
        var (index, id, name) = (call.At("index").Int(), call.At("id").Text(), call.At("function").At("name").StrictText());
        if (index < _callIndex)
            throw Faults.Invalid("the pieces of its calls out of order");
        // Some servers give every call the index 0.
        if (index > _callIndex || (id.Length > 0 && name.Length > 0 && id != _callId))
        {
            BeginCall();
            (_callIndex, _callId, _name) = (index, id, "");
        }
        if (_name is { Length: <= ServerListing.MaxNameLength } && _name != name)
            _name += name;
        if (call.At("function").At("arguments").StrictText() is not { Length: > 0 } arguments)
            return;
        BeginCall();
        Add(new(ServerEventKind.Arguments, arguments) { Usage = _usage });
    }

    private void BeginCall()
    {
        if (_name is not null)
            Add(new(ServerEventKind.Call, _name) { Usage = _usage });
        _name = null;
    }
}
