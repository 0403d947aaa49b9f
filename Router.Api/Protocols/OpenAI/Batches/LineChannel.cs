using System.Buffers;
using System.IO.Pipelines;
using Mesh.Contracts.Requests;
using Mesh.Features.Batches;
using Router.Api.Http.Errors;
using Router.Api.Http.Sending;

namespace Router.Api.Protocols.OpenAI.Batches;

/// <summary>Collects the reply to one line of a batch.</summary>
internal sealed class LineChannel(CancellationToken aborted) : IReplyChannel
{
    private const int MaxBytes = 32 << 20;

    private readonly ArrayBufferWriter<byte> _body = new();
    private ApiException? _fault;

    public string Id { get; } = $"req_{Guid.NewGuid():n}";

    public IHeaderDictionary Headers { get; } = new HeaderDictionary();

    public bool HasStarted => false;

    public CancellationToken Aborted => aborted;

    public ValueTask<FlushResult> WriteAsync(ReadOnlySequence<byte> bytes, string contentType, CancellationToken cancellationToken)
    {
        if (_body.WrittenCount + bytes.Length > MaxBytes)
            _fault ??= ApiErrors.Invalid(null, $"The result has more than {MaxBytes >> 20} MiB. Ask for less in one line.", "result_too_large");
        else
            foreach (var segment in bytes)
                _body.Write(segment.Span);
        return new(new FlushResult(isCanceled: false, isCompleted: _fault is not null));
    }

    /// <summary>It has no slow reader, so only a halt cuts it off.</summary>
    public void Abort() => _fault ??= ApiErrors.Halted();

    /// <param name="fault">Replaces what was written.</param>
    public LineReply ToReply(ApiException? fault = null)
    {
        if ((fault = _fault ?? fault) is not null)
        {
            _body.ResetWrittenCount();
            using var json = Writers.Create(_body);
            ErrorBody.Write(json, fault);
        }
        return new(fault?.Status ?? StatusCodes.Status200OK, Id, Headers.Select(header => (header.Key, $"{header.Value}")), _body.WrittenMemory, fault);
    }
}
