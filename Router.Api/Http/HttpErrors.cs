using Mesh.Contracts.Requests;

namespace Router.Api.Http;

/// <summary>An error that only HTTP has a word for.</summary>
/// <param name="status">400 to 599.</param>
internal sealed class HttpException(int status, string message, string? code = null)
    : ApiException(status < 500 ? ErrorKind.Invalid : ErrorKind.Internal, message, code: code)
{
    public int OwnStatus { get; } = status;
}

/// <summary>Errors in the words of HTTP.</summary>
internal static class HttpErrors
{
    /// <summary>OpenAI's code and type for a budget that is spent.</summary>
    public const string QuotaSpent = "insufficient_quota";

    public static ApiException NotJson() =>
        new HttpException(StatusCodes.Status415UnsupportedMediaType, "Send the header 'Content-Type: application/json'.", "unsupported_media_type");

    public static ApiException UnknownEncoding(string coding) => new HttpException(
        StatusCodes.Status415UnsupportedMediaType,
        $"Unsupported 'Content-Encoding': '{(coding.Length <= 64 ? coding : coding[..64])}'. Supported values are: 'gzip', 'deflate', and 'br'.", "unsupported_encoding");

    public static ApiException Unauthorized(string message, string? code) => new HttpException(StatusCodes.Status401Unauthorized, message, code);

    public static ApiException ProposalRequired(string command) => new HttpException(
        StatusCodes.Status403Forbidden, $"Nothing was changed. In this mesh, adding or removing an expert requires a proposal: {command}", "proposal_required");

    extension(ApiException error)
    {
        public int Status => (error as HttpException)?.OwnStatus ?? error.Kind switch
        {
            ErrorKind.Invalid => StatusCodes.Status400BadRequest,
            ErrorKind.NotFound => StatusCodes.Status404NotFound,
            ErrorKind.Busy => StatusCodes.Status429TooManyRequests,
            ErrorKind.NotSupported => StatusCodes.Status501NotImplemented,
            ErrorKind.Unavailable => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status500InternalServerError,
        };

        /// <summary>OpenAI's class of error.</summary>
        public string Type => error.Kind switch
        {
            ErrorKind.Busy when error.Code == QuotaSpent => QuotaSpent,
            ErrorKind.Busy => "rate_limit_error",
            ErrorKind.NotSupported => "not_supported_error",
            ErrorKind.Unavailable or ErrorKind.Internal => "server_error",
            _ => "invalid_request_error",
        };
    }
}
