using System.Buffers;
using System.IO.Pipelines;

namespace Router.Api.Http.Sending;

/// <summary>Where the headers and bytes of a reply go: to a client's connection, or into an answer that has no reader.</summary>
internal interface IReplyChannel
{
    /// <summary>Names the request in logs.</summary>
    string Id { get; }

    IHeaderDictionary Headers { get; }

    /// <summary>It is too late for headers and for a status.</summary>
    bool HasStarted { get; }

    /// <summary>Cancelled when nobody wants the reply any more.</summary>
    CancellationToken Aborted { get; }

    /// <summary>Hands bytes over before it returns. The first ones start the reply.</summary>
    /// <returns>Not completed while the reader is behind.</returns>
    ValueTask<FlushResult> WriteAsync(ReadOnlySequence<byte> bytes, string contentType, CancellationToken cancellationToken);

    /// <summary>Cuts the reply off, so that nobody takes it for whole.</summary>
    void Abort();
}

internal sealed class HttpChannel(HttpContext context) : IReplyChannel
{
    public string Id => context.TraceIdentifier;

    public IHeaderDictionary Headers => context.Response.Headers;

    public bool HasStarted => context.Response.HasStarted;

    public CancellationToken Aborted => context.RequestAborted;

    public ValueTask<FlushResult> WriteAsync(ReadOnlySequence<byte> bytes, string contentType, CancellationToken cancellationToken)
    {
        var response = context.Response;
        if (!response.HasStarted)
            Begin(response, contentType);
        foreach (var segment in bytes)
            response.BodyWriter.Write(segment.Span);
        return response.BodyWriter.FlushAsync(cancellationToken);
    }

    public void Abort() => context.Abort();

    private static void Begin(HttpResponse response, string contentType)
    {
        response.StatusCode = StatusCodes.Status200OK;
        response.ContentType = contentType;
        if (EventStream.EndOf(contentType).IsEmpty)
            return;
        response.Headers.CacheControl = "no-cache";
        response.Headers["X-Accel-Buffering"] = "no";   // a proxy must not collect tokens
    }
}
