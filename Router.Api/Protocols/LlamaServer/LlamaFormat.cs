using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>What llama-server's <c>/completion</c> answers: one object for each prompt, or events that each bring some text and a last one that brings the rest.</summary>
/// <param name="listProbabilities">They were asked for, and not the tokens alone.</param>
/// <param name="fields">Null: the last object has all its fields.</param>
internal sealed class LlamaFormat(bool listProbabilities, ResponseFields? fields, TimeProvider time) : AnswerFormat
{
    private static readonly JsonEncodedText Stop = JsonEncodedText.Encode("stop");

    /// <summary>Answers with a line break in them.</summary>
    private readonly HashSet<int> _broken = [];

    public override void Progress(EventStream events, Completion completion, CompletionChoice choice, PromptProgress progress)
    {
        var json = events.Begin();
        json.WriteStartObject();
        json.WriteNumber(Names.Index, choice.Index);
        json.WriteString(Names.Content, ""u8);
        json.WriteStartArray(Names.Tokens);
        json.WriteEndArray();
        json.WriteBoolean(Stop, false);
        json.WriteNumber("id_slot"u8, -1);
        WriteCounts(json, completion, choice);
        WriteProgress(json, progress);
        json.WriteEndObject();
        events.End();
    }

    public override void Add(EventStream events, Completion completion, CompletionChoice choice)
    {
        if (choice.Text.IsEmpty && !choice.Tokens.Exists(static listed => listed.Event.Finish != FinishReason.Stop))
            return;
        var json = events.Begin();
        json.WriteStartObject();
        WriteText(json, completion, choice);
        json.WriteBoolean(Stop, false);
        json.WriteNumber("id_slot"u8, -1);
        WriteCounts(json, completion, choice);
        json.WriteEndObject();
        events.End();
    }

    public override void Close(EventStream events, Completion completion, CompletionChoice choice)
    {
        Write(events.Begin(), completion, choice);
        events.End();
    }

    public override void Fail(EventStream events, ApiException error)
    {
        LlamaErrors.Write(events.Begin(), error);
        events.End();
    }

    public override void WriteWhole(Utf8JsonWriter json, Completion completion)
    {
        var isList = completion.Choices.Count > 1;
        if (isList)
            json.WriteStartArray();
        foreach (var choice in completion.Choices)
            Write(json, completion, choice);
        if (isList)
            json.WriteEndArray();
    }

    private void Write(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        if (fields is null)
            WriteAll(json, completion, choice);
        else
            fields.Write(json, all => WriteAll(all, completion, choice));
    }

    private void WriteAll(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        json.WriteStartObject();
        WriteText(json, completion, choice);
        json.WriteNumber("id_slot"u8, choice.Index);
        json.WriteBoolean(Stop, true);
        json.WriteString(Names.Model, completion.Settings.Model);
        WriteCounts(json, completion, choice);
        WriteSettings(json, completion);
        json.WriteString("prompt"u8, completion.PromptTextOf(choice));
        json.WriteBoolean("has_new_line"u8, _broken.Contains(choice.Index));
        json.WriteBoolean("truncated"u8, completion.Loss != default);
        json.WriteString("stop_type"u8, choice.Finish != FinishReason.Stop ? "limit" : choice.StoppedBy.IsEmpty ? "eos" : "word");
        json.WriteString("stopping_word"u8, choice.StoppedBy);
        json.WriteNumber("tokens_cached"u8, completion.PromptTokensOf(choice) + choice.TokenCount);   // what the cache holds now, as in llama-server
        WriteTimings(json, completion, choice);
        WriteMesh(json, completion);
        json.WriteEndObject();
    }

    private void WriteText(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        if (choice.Text.Contains((byte)'\n'))
            _broken.Add(choice.Index);
        json.WriteNumber(Names.Index, choice.Index);
        json.WriteString(Names.Content, choice.Text);
        json.WriteStartArray(Names.Tokens);
        foreach (var listed in choice.Tokens)
            if (listed.HasId && listed.Event.Finish != FinishReason.Stop)
                json.WriteNumberValue(listed.Event.Token);
        json.WriteEndArray();
        if (!listProbabilities || choice.Tokens.Count == 0)
            return;
        json.WriteStartArray("completion_probabilities"u8);
        LogProbabilityJson.WriteTokens(json, completion, choice.Tokens);
        json.WriteEndArray();
    }

    private static void WriteCounts(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        json.WriteNumber("tokens_predicted"u8, choice.TokenCount);
        json.WriteNumber("tokens_evaluated"u8, completion.PromptTokensOf(choice));
    }

    private static void WriteSettings(Utf8JsonWriter json, Completion completion)
    {
        var (settings, sampling) = (completion.Settings, completion.Settings.Sampling);
        json.WriteStartObject("generation_settings"u8);
        // Another server has defaults of its own, and does not tell them.
        if (completion.Tokenizer is not null)
            SamplingJson.Write(json, sampling);
        json.WriteNumber("n_predict"u8, settings.MaxTokens ?? -1);
        json.WriteNumber("max_tokens"u8, settings.MaxTokens ?? -1);
        json.WriteNumber("n_probs"u8, settings.LogProbabilities ?? 0);
        json.WriteBoolean("ignore_eos"u8, settings.LeastTokens == int.MaxValue);
        json.WriteBoolean("stream"u8, settings.Stream);
        json.WriteStartArray(Stop);
        foreach (var stop in settings.Stops)
            json.WriteStringValue(Encoding.UTF8.GetString(stop));
        json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <summary>The prompt's time ends with the first token.</summary>
    private void WriteTimings(Utf8JsonWriter json, Completion completion, CompletionChoice choice)
    {
        var first = completion.FirstTokenAt == 0 ? time.GetTimestamp() : completion.FirstTokenAt;
        json.WriteStartObject("timings"u8);
        json.WriteNumber("cache_n"u8, choice.CachedTokens);
        var computed = completion.PromptTokensOf(choice) - choice.CachedTokens;
        Write("prompt", computed, computed, time.GetElapsedTime(completion.CreatedAt, first));
        Write("predicted", choice.TokenCount, choice.TokenCount - 1, time.GetElapsedTime(first));
        if (choice.Drafts is ( > 0 and var drafts, var accepted))
        {
            json.WriteNumber("draft_n"u8, drafts);
            json.WriteNumber("draft_n_accepted"u8, accepted);
        }
        json.WriteEndObject();

        void Write(string what, int tokens, int timed, TimeSpan taken)
        {
            var milliseconds = Math.Max(taken.TotalMilliseconds, 0.001);
            json.WriteNumber($"{what}_n", tokens);
            json.WriteNumber($"{what}_ms", Math.Round(milliseconds, 3));
            json.WriteNumber($"{what}_per_token_ms", Math.Round(milliseconds / Math.Max(timed, 1), 3));
            json.WriteNumber($"{what}_per_second", Math.Round(Math.Max(timed, 0) * 1000 / milliseconds, 3));
        }
    }
}
