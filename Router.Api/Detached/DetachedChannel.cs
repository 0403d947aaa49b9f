using System.Buffers;
using System.IO.Pipelines;
using Mesh.Contracts.Requests;
using Mesh.Features.Detached;
using Microsoft.Extensions.Primitives;
using Router.Api.Http.Sending;

namespace Router.Api.Detached;

/// <summary>Takes a reply's events into a <see cref="DetachedAnswer"/>, and keeps what its first reader must be told with the headers.</summary>
internal sealed class DetachedChannel(DetachedAnswer answer, IHeaderDictionary headers) : IReplyChannel
{
    private volatile KeyValuePair<string, StringValues>[]? _sentHeaders;

    public DetachedAnswer Answer => answer;

    public string Id => answer.Id;

    public IHeaderDictionary Headers => headers;

    /// <summary>Empty until the reply has started or was refused.</summary>
    public IReadOnlyList<KeyValuePair<string, StringValues>> SentHeaders => _sentHeaders ?? [];

    public bool HasStarted => _sentHeaders is not null;

    public CancellationToken Aborted => answer.Stopped;

    /// <summary>The work has cut its stream off.</summary>
    public bool IsAborted { get; private set; }

    /// <summary>Set if the request failed before its first event.</summary>
    public ApiException? Refusal { get; private set; }

    public ValueTask<FlushResult> WriteAsync(ReadOnlySequence<byte> bytes, string contentType, CancellationToken cancellationToken)
    {
        _sentHeaders ??= [.. headers];
        foreach (var segment in bytes)
            answer.Append(segment.Span);
        return default;
    }

    public void Abort() => IsAborted = true;

    public void Fail(ApiException error)
    {
        if (!HasStarted)
            (Refusal, _sentHeaders) = (error, [.. headers]);
        answer.End(AnswerEnd.Failed(error));
    }
}
