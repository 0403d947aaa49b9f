using Microsoft.AspNetCore.Http;

namespace Mesh.Governance.Http.Doors;

/// <summary>Errors on the way from a door to the router. Each has the form of the API that was asked, because clients show no other.</summary>
public static class DoorErrors
{
    /// <summary>Has the code of an error response, since the bodies of most APIs have no place for it.</summary>
    public const string Header = "x-mesh-error";

    public const string Unreachable = "mesh_unreachable", CertificateRequired = "certificate_required";

    public const string NoRouter = "The mesh's gateway cannot reach its router. Please try again later.",
        Broke = "The connection to the mesh broke before it answered. Please try again.",
        StoppedReading = "The mesh stopped reading the request. Its body may be too large.",
        NoCertificate = "This machine has no valid certificate of the mesh. It gets a new one when it reconnects.";

    /// <summary>Comes before a stream's error event. The code follows as a JSON string, and ends like an event.</summary>
    public static ReadOnlySpan<byte> CodePrefix => ":error "u8;

    public static Task SendAsync(HttpContext context, int status, string code, string message)
    {
        var path = context.Request.Path.StartsWithSegments(DoorProof.Prefix, out var rest) ? rest : context.Request.Path;
        context.Response.Clear();
        context.Response.StatusCode = status;
        context.Response.Headers[Header] = code;
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
            context.Response.Headers.RetryAfter = "2";
        return context.Response.WriteAsJsonAsync(BodyOf(path, status, code, message));
    }

    public static object BodyOf(PathString path, int status, string code, string message)
    {
        var (openAi, anthropic) = status switch
        {
            StatusCodes.Status403Forbidden => ("invalid_request_error", "permission_error"),
            StatusCodes.Status429TooManyRequests => ("rate_limit_error", "rate_limit_error"),
            >= 500 => ("server_error", "api_error"),
            _ => ("invalid_request_error", "invalid_request_error"),
        };
        return path.StartsWithSegments("/api") ? new { error = message }
            : path.StartsWithSegments("/v1/messages") ? new { type = "error", error = new { type = anthropic, message } }
            : new { error = new { message, type = openAi, param = (string?)null, code } };
    }
}
