using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Router.Api.Http.Json;

namespace Router.Api.Http.Sending;

/// <summary>Server-sent events, each one JSON document. Writers take turns by <see cref="EnterAsync"/>.</summary>
internal sealed class EventStream(PipeWriter first) : IDisposable
{
    public const string ContentType = "text/event-stream; charset=utf-8";

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Utf8JsonWriter _json = Writers.Create(first);
    private PipeWriter _output = first;

    /// <summary>Events and comments so far.</summary>
    public int Count { get; private set; }

    /// <summary>True until the first event.</summary>
    public bool IsEmpty => Count == 0;

    /// <summary>Writes the event by which an API says that a stream is alive; null where a comment will do.</summary>
    public Action? Ping { get; set; }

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
            _output.Write("event: "u8);
            _output.Write(name);
            _output.Write("\n"u8);
        }
        _output.Write("data: "u8);
        _json.Reset();
        return _json;
    }

    public void End()
    {
        _json.Flush();
        _output.Write("\n\n"u8);
    }

    /// <summary>An event that is no JSON.</summary>
    public void Mark(ReadOnlySpan<byte> data)
    {
        Count++;
        _output.Write("data: "u8);
        _output.Write(data);
        _output.Write("\n\n"u8);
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
        _output.Write(": keep-alive\n\n"u8);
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
