using Mesh.Contracts.Experts;

namespace Mesh.Contracts.Requests;

/// <summary>The errors of the API, in OpenAI's words where it has them.</summary>
public static class ApiErrors
{
    public const string TooLong = "context_length_exceeded";

    public const string UnsupportedValue = "unsupported_value";
    public const string MeshHalted = "mesh_halted";
    public const string ShuttingDown = "shutting_down";
    public const string NoneReady = "no_experts";
    public const string QuarantinedValue = "quarantined_value";

    public static ApiException Invalid(string? parameter, string message, string? code = "invalid_value") =>
        new(ErrorKind.Invalid, message, parameter, code);

    public static ApiException WrongType(string parameter, string expected, string actual) =>
        Invalid(parameter, $"Invalid type for '{parameter}': expected {expected}, but got {actual} instead.", "invalid_type");

    public static ApiException Missing(string parameter) =>
        Invalid(parameter, $"Missing required parameter: '{parameter}'.", "missing_required_parameter");

    public static ApiException Unsupported(string parameter, string message) => Invalid(parameter, message, UnsupportedValue);

    public static ApiException InvalidImage(string parameter, string reason) => Invalid(parameter, $"Invalid image in '{parameter}'. {reason}", "invalid_image");

    public static ApiException BadJson(string detail) =>
        Invalid(null, $"We could not parse the JSON body of your request: {detail}", null);

    public static ApiException ModelNotFound(string model) =>
        new(ErrorKind.NotFound, $"The model '{model}' does not exist. GET /v1/models lists those that do.", "model", "model_not_found");

    public static ApiException UnknownToken(string path, int index, int vocabularySize) =>
        Invalid($"{path}[{index}]", $"Invalid '{path}[{index}]': expected a token id from 0 to {vocabularySize - 1}.", "invalid_token");

    public static ApiException NoTokenizer(string field) => Unsupported(field,
        $"Unsupported value for '{field}': the model runs on another server, so the mesh has neither its tokens nor its chat template.");

    public static ApiException ContextLength(string parameter, int tokens, int limit, ContextLimit cause = ContextLimit.Model)
    {
        var overflow = new Overflow(tokens, limit, cause);
        return new(ErrorKind.Invalid, overflow.ForOpenAI(parameter), parameter, TooLong) { Overflow = overflow };
    }

    public static ApiException NoExperts(string message, bool isModelFault = false, bool hasBegun = false) =>
        new(ErrorKind.Unavailable, message, code: NoneReady) { RetryAfter = TimeSpan.FromSeconds(5), IsModelFault = isModelFault, HasBegun = hasBegun };

    /// <summary>For a request with <c>mesh.spare_only</c>.</summary>
    public static ApiException NoRoom() =>
        new(ErrorKind.Unavailable, "There is no spare memory beside the loaded models and their conversations.", code: "no_room");

    /// <summary>For a request with <c>mesh.read_ahead</c>.</summary>
    public static ApiException NotIdle() =>
        new(ErrorKind.Unavailable, "The prompt was not read to its end, because other work needs the model's machine or its memory.", code: "no_room");

    public static ApiException NoStore(string reason) =>
        new(ErrorKind.Unavailable, $"Nothing was changed. {reason}", code: "state_unavailable") { RetryAfter = TimeSpan.FromSeconds(5) };

    public static ApiException Stopping() =>
        new(ErrorKind.Unavailable, "The router is shutting down. Please try again in a moment.", code: ShuttingDown) { RetryAfter = TimeSpan.FromSeconds(5) };

    public static ApiException Halted(string reasons = "") =>
        new(ErrorKind.Unavailable, "The mesh is halted. Nothing is generated or changed until it resumes."
            + (reasons.Length > 0 ? reasons : " A member halted it, or this router has lost its lease."), code: MeshHalted);

    public static ApiException NoLease() =>
        new(ErrorKind.Unavailable, "Nothing was changed. This router has no lease: it cannot reach a majority of the nodes.", code: "no_lease")
        {
            RetryAfter = TimeSpan.FromSeconds(5),
        };

    public static ApiException Busy(string message, TimeSpan retryAfter, bool isBackground = false) =>
        new(ErrorKind.Busy, message, code: "rate_limit_exceeded") { RetryAfter = retryAfter, IsBackground = isBackground };

    public static ApiException NotFound(string message, string? parameter = null, string? code = null) =>
        new(ErrorKind.NotFound, message, parameter, code);

    public static ApiException Internal() =>
        new(ErrorKind.Internal, "The server had an error while processing your request.", code: "internal_error");
}
