using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Router.Api.Http.Sending;

/// <summary>Server-sent events or lines, each one JSON document. Writers take turns by <see cref="EnterAsync"/>.</summary>
/// <param name="contentType"><see cref="ContentType"/> or <see cref="LinesType"/>. Lines have no names, marks or comments.</param>
internal sealed class EventStream(PipeWriter first, string contentType) : IDisposable
{
    public const string ContentType = "text/event-stream; charset=utf-8", LinesType = "application/x-ndjson";

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Utf8JsonWriter _json = Writers.Create(first);
    private PipeWriter _output = first;
    private ArrayBufferWriter<byte>? _dropped;
    private bool _isMuted;

    private IBufferWriter<byte> Target => _isMuted ? _dropped ??= new() : _output;

    /// <summary>Events and comments so far.</summary>
    public int Count { get; private set; }

    /// <summary>True until the first event.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>Writes the event by which an API says that a stream is alive; null where a comment will do.</summary>
    public Action? Ping { get; set; }

    /// <summary>What each event of such a stream ends with; empty where the content is no stream.</summary>
    public static ReadOnlySpan<byte> EndOf(string contentType) => contentType switch { ContentType => "\n\n"u8, LinesType => "\n"u8, _ => [] };

    public Task EnterAsync(CancellationToken cancellationToken) => _turn.WaitAsync(cancellationToken);

    public void Leave() => _turn.Release();

    /// <summary>The writer of the event that was begun.</summary>
    public Utf8JsonWriter Writer => _json;

    /// <summary>Starts an event. Write one JSON document, then call <see cref="End"/>.</summary>
    /// <param name="name">Its <c>event</c> field; left out when empty.</param>
    public Utf8JsonWriter Begin(ReadOnlySpan<byte> name = default)
    {
        Count++;
        if (name.Length > 0)
        {
            Target.Write("event: "u8);
            Target.Write(name);
            Target.Write("\n"u8);
        }
        if (contentType == ContentType)
            Target.Write("data: "u8);
        _json.Reset();
        return _json;
    }

    /// <summary>As <see cref="Begin"/>, for a document that a door takes out again. It does not count as an event.</summary>
    public Utf8JsonWriter BeginAside(ReadOnlySpan<byte> prefix)
    {
        Target.Write(prefix);
        _json.Reset();
        return _json;
    }

    /// <summary>Muted events are counted and dropped.</summary>
    public void Mute(bool isMuted)
    {
        _isMuted = isMuted;
        _dropped?.ResetWrittenCount();
        _json.Reset(Target);
    }

    public void End()
    {
        _json.Flush();
        Target.Write(EndOf(contentType));
    }

    /// <summary>An event that is no JSON.</summary>
    public void Mark(ReadOnlySpan<byte> data)
    {
        Count++;
        Target.Write("data: "u8);
        Target.Write(data);
        Target.Write("\n\n"u8);
    }

    /// <summary>Says that the stream is alive, and nothing else.</summary>
    public void KeepAlive()
    {
        if (Ping is not null)
        {
            Ping();
            return;
        }
        Count++;
        Target.Write(": keep-alive\n\n"u8);
    }

    /// <summary>Hands the events so far to the reader; not completed while that is too far behind.</summary>
    public ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);

    /// <summary>What follows goes somewhere else.</summary>
    public void GoOn(PipeWriter output)
    {
        _output = output;
        _json.Reset(output);
    }

    public void Dispose()
    {
        _json.Dispose();
        _turn.Dispose();
    }
}
