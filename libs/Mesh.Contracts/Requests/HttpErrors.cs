namespace Mesh.Contracts.Requests;

/// <summary>An error that only HTTP has a word for.</summary>
/// <param name="status">400 to 599.</param>
public sealed class HttpException(int status, string message, string? code = null)
    : ApiException(status < 500 ? ErrorKind.Invalid : ErrorKind.Internal, message, code: code)
{
    public int OwnStatus { get; } = status;
}

/// <summary>Errors in the words of HTTP.</summary>
public static class HttpErrors
{
    /// <summary>OpenAI's code and type for a budget that is spent.</summary>
    public const string QuotaSpent = "insufficient_quota";

    public const string WrongKey = "invalid_api_key";

    public static ApiException NotJson() =>
        new HttpException(415, "Send the header 'Content-Type: application/json'.", "unsupported_media_type");

    public static ApiException UnknownEncoding(string coding) => new HttpException(
        415,
        $"Unsupported 'Content-Encoding': '{(coding.Length <= 64 ? coding : coding[..64])}'. Supported values are: 'gzip', 'deflate', and 'br'.", "unsupported_encoding");

    public static ApiException Unauthorized(string message, string? code) => new HttpException(401, message, code);

    public static ApiException ProposalRequired(string command) => new HttpException(
        403, $"Nothing was changed. In this mesh, adding or removing an expert requires a proposal: {command}", "proposal_required");

    extension(ApiException error)
    {
        public int Status => (error as HttpException)?.OwnStatus ?? error.Kind switch
        {
            ErrorKind.Invalid => 400,
            ErrorKind.NotFound => 404,
            ErrorKind.Busy => 429,
            ErrorKind.NotSupported => 501,
            ErrorKind.Unavailable => 503,
            _ => 500,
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
