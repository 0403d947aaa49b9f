using System.Text.Json;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.Ollama;

/// <summary>An answer of <c>/api/chat</c> or <c>/api/generate</c>: one object, or lines that each bring some text and a last one with the counts.</summary>
/// <param name="asked">As the client sent them.</param>
/// <param name="hasContext">The answer ends with the tokens of prompt and answer, from which a later request can continue.</param>
/// <param name="began">The timestamp of the request's arrival.</param>
internal sealed class OllamaFormat(CompletionSettings asked, bool isChat, bool hasContext, long began, TimeProvider time) : AnswerFormat
{
    private readonly WholeCalls _calls = new();
    private readonly List<int> _tokens = [];

    public override string StreamType => EventStream.LinesType;

    /// <summary>Clients parse every line, so the sign of life is a piece of the answer without text.</summary>
    public override void Prepare(EventStream events) => events.Ping = () => WriteLine(events, null, null);

    public override void Add(EventStream events, Completion completion, CompletionChoice choice)
    {
        Remember(choice);
        if (!choice.Text.IsEmpty || !choice.Thought.IsEmpty || HasLogProbabilities(choice))
            WriteLine(events, completion, choice);
    }

    public override void Close(EventStream events, Completion completion, CompletionChoice choice)
    {
        if (_calls.Finish())
            WriteLine(events, null, null, _calls);
    }

    public override void End(EventStream events, Completion completion)
    {
        var json = events.Begin();
        WriteStart(json, null, null, null);
        WriteEnd(json, completion);
        events.End();
    }

    public override void Fail(EventStream events, ApiException error)
    {
        OllamaErrors.Write(events.Begin(), error);
        events.End();
    }

    public override void WriteWhole(Utf8JsonWriter json, Completion completion)
    {
        Remember(completion.Choices[0]);
        WriteStart(json, completion, completion.Choices[0], _calls.Finish() ? _calls : null);
        WriteEnd(json, completion);
    }

    /// <summary>The answer to a request that only loads or unloads.</summary>
    public void WriteEmpty(Utf8JsonWriter json, string reason)
    {
        WriteStart(json, null, null, null);
        json.WriteBoolean("done"u8, true);
        json.WriteString("done_reason"u8, reason);
        json.WriteEndObject();
    }

    /// <summary>Never 0, because clients divide by it.</summary>
    public static void WriteDuration(Utf8JsonWriter json, ReadOnlySpan<byte> name, TimeSpan duration) =>
        json.WriteNumber(name, Math.Max(duration.Ticks * TimeSpan.NanosecondsPerTick, 1));

    private void Remember(CompletionChoice choice)
    {
        _calls.Add(choice.Calls);
        if (hasContext)
            _tokens.AddRange(choice.Tokens.Where(static token => token.Event.Finish != FinishReason.Stop).Select(static token => token.Event.Token));
    }

    private bool HasLogProbabilities(CompletionChoice choice) =>
        asked.LogProbabilities is not null && choice.Tokens.Exists(static token => !token.IsThought && token.Event.Finish != FinishReason.Stop);

    private void WriteLine(EventStream events, Completion? completion, CompletionChoice? choice, WholeCalls? calls = null)
    {
        var json = events.Begin();
        WriteStart(json, completion, choice, calls);
        json.WriteBoolean("done"u8, false);
        json.WriteEndObject();
        events.End();
    }

    /// <param name="choice">Null where there is no text.</param>
    private void WriteStart(Utf8JsonWriter json, Completion? completion, CompletionChoice? choice, WholeCalls? calls)
    {
        json.WriteStartObject();
        json.WriteString(Names.Model, asked.Model);
        json.WriteString("created_at"u8, time.GetUtcNow().UtcDateTime);
        if (isChat)
        {
            json.WriteStartObject(Names.Message);
            json.WriteString(Names.Role, Names.Assistant);
        }
        json.WriteString(isChat ? "content"u8 : "response"u8, choice is null ? ""u8 : choice.Text);
        if (choice is { Thought.IsEmpty: false })
            json.WriteString("thinking"u8, choice.Thought);
        calls?.Write(json);
        if (isChat)
            json.WriteEndObject();
        if (choice is null || !HasLogProbabilities(choice))
            return;
        json.WriteStartArray(Names.LogProbs);
        LogProbabilityJson.WriteTokens(json, completion!, choice.Tokens);
        json.WriteEndArray();
    }

    private void WriteEnd(Utf8JsonWriter json, Completion completion)
    {
        var (choice, now) = (completion.Choices[0], time.GetTimestamp());
        var first = completion.FirstTokenAt == 0 ? now : completion.FirstTokenAt;
        json.WriteBoolean("done"u8, true);
        json.WriteString("done_reason"u8, choice.Finish == FinishReason.Length ? "length"u8 : "stop"u8);
        if (hasContext)
        {
            json.WriteStartArray("context"u8);
            // An image has no ids that a later request could send, and an expert of another family may have answered it.
            var hasNoIds = completion.Tokenizer is null || completion.IsOfAnyFamily || ImageCells.End(completion.PromptOf(choice)) > 0;
            foreach (var token in hasNoIds ? [] : completion.OriginalPromptOf(choice).Concat(_tokens))
                json.WriteNumberValue(token);
            json.WriteEndArray();
        }
        WriteDuration(json, "total_duration"u8, time.GetElapsedTime(began, now));
        WriteDuration(json, "load_duration"u8, time.GetElapsedTime(began, completion.CreatedAt));
        json.WriteNumber("prompt_eval_count"u8, completion.PromptTokens);
        WriteDuration(json, "prompt_eval_duration"u8, time.GetElapsedTime(completion.CreatedAt, first));
        json.WriteNumber("eval_count"u8, choice.TokenCount);
        WriteDuration(json, "eval_duration"u8, time.GetElapsedTime(first, now));
        WriteMesh(json, completion);
        json.WriteEndObject();
    }
}
