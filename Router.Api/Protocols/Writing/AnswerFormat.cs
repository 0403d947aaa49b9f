using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Router.Api.Http.Errors;
using Router.Api.Http.Json;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.Writing;

/// <summary>
/// One API's words for the events of one request. A stream is <see cref="Begin"/>, then for each answer <see cref="Open"/>, <see cref="Add"/> as often as there is news and
/// <see cref="Close"/>, then <see cref="End"/>, or <see cref="Fail"/> instead of whatever was to come. Calls never overlap, so that a format may count and remember.
/// A failure before the first event is no stream at all: it gets a status and the body of the endpoint's <see cref="IErrorFormat"/>.
/// </summary>
internal abstract class AnswerFormat
{
    private AnswerLabel? _label;
    private byte[]? _receipt;
    private Dictionary<string, byte[]>? _notes;

    /// <summary>A stream tells of a prompt that is too long in its events, not by its status.</summary>
    public virtual bool StreamsOverflow => false;

    /// <summary>The content type of a stream, see <see cref="EventStream"/>.</summary>
    public virtual string StreamType => EventStream.ContentType;

    public AnswerLabel? Label => _label;

    /// <summary>What the mesh's own tools have done so far.</summary>
    public ToolLog Tools { get; } = new();

    protected bool HasReceipt => _receipt is not null;

    /// <summary>Sets a stream up, before its model may be loaded. It writes nothing.</summary>
    public virtual void Prepare(EventStream events) { }

    /// <summary>How long a stream without a token stays silent at first. A failure within that time keeps its status.</summary>
    public virtual TimeSpan FirstKeepAlive => KeepAlive.Interval;

    /// <summary>Comes once, before all other events and keep-alives. The request may still wait for its model.</summary>
    public virtual void Accept(EventStream events) { }

    /// <summary>What comes before all answers, once the first token of any is there or the stream must be kept alive.</summary>
    public virtual void Begin(EventStream events, Completion completion) { }

    /// <summary>One event, after <see cref="Begin"/>. Only where <see cref="CompletionSettings.ShowsProgress"/> is set.</summary>
    public virtual void Progress(EventStream events, Completion completion, CompletionChoice choice, PromptProgress progress) =>
        throw new NotSupportedException();

    /// <summary>What comes before an answer's text.</summary>
    public virtual void Open(EventStream events, Completion completion, CompletionChoice choice) { }

    /// <summary>The text, calls and tokens that are ready. Only a format that is never streamed has no words for them.</summary>
    public virtual void Add(EventStream events, Completion completion, CompletionChoice choice) => throw new NotSupportedException();

    /// <summary>The reader has to drop the end of what it has. Only where <see cref="CompletionSettings.Events"/> is set, which some APIs have no words for.</summary>
    public virtual void TakeBack(EventStream events, Completion completion, CompletionChoice choice, Withdrawal withdrawal) => throw new NotSupportedException();

    /// <summary>A step of the mesh's own tools, which <see cref="Tools"/> has already.</summary>
    public virtual void Step(EventStream events, Completion completion, AnswerEvent.ToolStep step) => throw new NotSupportedException();

    /// <summary>Why an answer ended.</summary>
    public virtual void Close(EventStream events, Completion completion, CompletionChoice choice) { }

    /// <summary>All answers are there, and nothing holds a place in the queue any more: what must happen before <see cref="End"/> or <see cref="WriteWhole"/>.</summary>
    public virtual ValueTask CompleteAsync(Completion completion, CancellationToken cancellationToken) => ValueTask.CompletedTask;

    /// <summary>What comes after all answers, and the mark of the end if there is one.</summary>
    public virtual void End(EventStream events, Completion completion) { }

    /// <summary>The end of a stream that has sent something, if only a keep-alive before <see cref="Begin"/>: OpenAI's error object, unless the API has another.</summary>
    public virtual void Fail(EventStream events, ApiException error)
    {
        ErrorBody.Write(events.Begin(), error);
        events.End();
    }

    /// <summary>All answers at once, without streaming.</summary>
    public abstract void WriteWhole(Utf8JsonWriter json, Completion completion);

    public void OnLabel(AnswerLabel label) => _label = label;

    public void OnReceipt(byte[] json) => _receipt = json;

    /// <inheritdoc cref="AnswerEvent.Noted"/>
    public void OnNote(string name, byte[] json) => (_notes ??= [])[name] = json;

    /// <summary>The <c>mesh</c> of an answer's body: its label where <c>mesh.labels</c> asks for it, its notes, and its receipt once there is one.</summary>
    public void WriteMesh(Utf8JsonWriter json, Completion completion)
    {
        // The released schema requires the label, and a client may get a shared memory without asking.
        var hasNotes = _notes is not null || completion.Fallback is not null || completion.Loss != default;
        var label = completion.Settings.Labels.IsShown || hasNotes ? _label : null;
        if (label is null && _receipt is null && !hasNotes)
            return;
        json.WriteStartObject(Names.Mesh);
        if (label is not null)
            WriteLabel(json, label);
        if (completion.Fallback is { } fallback)
        {
            json.WritePropertyName("fallback"u8);
            JsonSerializer.Serialize(json, fallback);
        }
        WriteLoss(json, completion.Loss);
        foreach (var (name, note) in _notes ?? [])
        {
            json.WritePropertyName(name);
            json.WriteRawValue(note);
        }
        if (_receipt is not null)
        {
            json.WritePropertyName("receipt"u8);
            json.WriteRawValue(_receipt);
        }
        json.WriteEndObject();
    }

    /// <summary>Writes something while the answer lacks one of its notes.</summary>
    protected T WithoutNote<T>(string name, Func<T> write)
    {
        var all = _notes;
        _notes = all?.Where(note => note.Key != name).ToDictionary() is { Count: > 0 } others ? others : null;
        var written = write();
        _notes = all;
        return written;
    }

    /// <summary>Into the <c>mesh</c> object. A stream may have sent its headers before this is known.</summary>
    protected static void WriteLoss(Utf8JsonWriter json, PromptLoss loss)
    {
        if (loss.DroppedMessages > 0)
            json.WriteNumber("dropped_messages"u8, loss.DroppedMessages);
        if (loss.TruncatedInputs > 0)
            json.WriteNumber("truncated_inputs"u8, loss.TruncatedInputs);
    }

    /// <summary>The field as llama-server has it.</summary>
    protected static void WriteProgress(Utf8JsonWriter json, PromptProgress progress)
    {
        json.WriteStartObject("prompt_progress"u8);
        json.WriteNumber("total"u8, progress.Total);
        json.WriteNumber("cache"u8, progress.Cached);
        json.WriteNumber("processed"u8, progress.Processed);
        json.WriteNumber("time_ms"u8, (long)progress.Elapsed.TotalMilliseconds);
        json.WriteEndObject();
    }

    private static void WriteLabel(Utf8JsonWriter json, AnswerLabel label)
    {
        json.WriteString("label"u8, label.Label.Name());
        if (label.Override is { } used)
        {
            json.WriteStartObject("override"u8);
            json.WriteString(Names.Id, used.Id);
            json.WriteString("member"u8, used.Member);
            json.WriteString("reason"u8, used.Reason);
            json.WriteEndObject();
        }
    }
}
