using System.Diagnostics.CodeAnalysis;
using Mesh.Contracts.Records;
using Mesh.Contracts.Requests;

namespace Router.Api.Http.Live;

/// <summary>Ends a request's work, but not its connection, so that its client can be told. A feature of the request. Safe for concurrent use.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer and no link, and an admin may cancel while the request ends.")]
internal sealed class RequestCancellation
{
    private readonly CancellationTokenSource _work = new();
    private volatile bool _isByAdmin;

    public bool IsByAdmin => _isByAdmin;

    /// <summary>For all that waits for a model or uses one. It is cancelled when the client leaves, and when an admin cancels the request.</summary>
    public static CancellationToken TokenOf(HttpContext context) => context.Features.Get<RequestCancellation>()?._work.Token ?? context.RequestAborted;

    /// <summary>499 is the usual status for a cancelled request. OpenAI's and Anthropic's SDKs would send it again after 408, 409, 429 or 5xx.</summary>
    public static ApiException Error() =>
        new HttpException(StatusCodes.Status499ClientClosedRequest, "An admin cancelled this request.", RunningRequest.CancelledCode);

    /// <summary>The client's leaving cancels the work until the result is disposed.</summary>
    public CancellationTokenRegistration AttachTo(HttpContext context)
    {
        context.Features.Set(this);
        return context.RequestAborted.UnsafeRegister(static work => ((CancellationTokenSource)work!).Cancel(), _work);
    }

    /// <summary>Does not wait for the work to end.</summary>
    public void CancelByAdmin()
    {
        _isByAdmin = true;
        _ = _work.CancelAsync();
    }
}
