using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Router.Api.Detached;

/// <summary>
/// A copy of a request whose body was read, for work that outlives it. The server reuses the real context when its handler returns,
/// and a handler that stayed would block the connection's next request. The copy's response goes into a <see cref="DetachedAnswer"/>.
/// </summary>
internal sealed class DetachedContext : HttpResponseFeature, IHttpRequestLifetimeFeature
{
    private readonly DetachedAnswer _answer;
    private readonly Stack<(Func<object, Task> Callback, object State)> _onCompleted = [];
    private volatile KeyValuePair<string, StringValues>[]? _sentHeaders;

    /// <param name="services">The request's own end with it.</param>
    public DetachedContext(HttpContext original, DetachedAnswer answer, IServiceProvider services)
    {
        (_answer, RequestAborted) = (answer, answer.Stopped);
        Context = new DefaultHttpContext { RequestServices = services, TraceIdentifier = original.TraceIdentifier, User = original.User };
        Context.Features.Set(answer);
        Context.Features.Set<IHttpResponseFeature>(this);
        Context.Features.Set<IHttpRequestLifetimeFeature>(this);
        Context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(new Sink(this)));
        Context.SetEndpoint(original.GetEndpoint());
        Context.Connection.RemoteIpAddress = original.Connection.RemoteIpAddress;
        var (from, to) = (original.Request, Context.Request);
        (to.Method, to.Scheme, to.PathBase, to.Path, to.QueryString) = (from.Method, from.Scheme, from.PathBase, from.Path, from.QueryString);
        foreach (var (name, values) in from.Headers)
            to.Headers[name] = values;
        foreach (var (name, values) in original.Response.Headers)
            Headers[name] = values;
        foreach (var (key, value) in original.Items)
            Context.Items[key] = value;
    }

    public HttpContext Context { get; }

    /// <summary>Empty until the response has started.</summary>
    public IReadOnlyList<KeyValuePair<string, StringValues>> SentHeaders => _sentHeaders ?? [];

    public override bool HasStarted => _sentHeaders is not null;

    public CancellationToken RequestAborted { get; set; }

    /// <summary>The work has cut its stream off.</summary>
    public bool IsAborted { get; private set; }

    public void Abort() => IsAborted = true;

    public override void OnCompleted(Func<object, Task> callback, object state)
    {
        lock (_onCompleted)
            _onCompleted.Push((callback, state));
    }

    /// <summary>Once the work has ended.</summary>
    public async Task CompleteAsync()
    {
        await Context.Response.BodyWriter.CompleteAsync();
        foreach (var (callback, state) in _onCompleted)
            await callback(state);
    }

    private sealed class Sink(DetachedContext response) : Stream
    {
        public override bool CanRead => false;
        public override bool CanSeek => false;
        public override bool CanWrite => true;
        public override long Length => throw new NotSupportedException();
        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            response._sentHeaders ??= [.. response.Headers];
            // The body of a refusal is no event.
            if (response.StatusCode == StatusCodes.Status200OK)
                response._answer.Append(buffer);
        }

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Write(buffer.Span);
            return ValueTask.CompletedTask;
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;
        public override void Flush() { }
        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
