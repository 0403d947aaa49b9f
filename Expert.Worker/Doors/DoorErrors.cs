using Mesh.Governance.Http.Doors;

namespace Expert.Worker.Doors;

/// <summary>Errors on the way from a door to the router. Each has the form of the API that was asked, because clients show no other.</summary>
internal static class DoorErrors
{
    public const string Unreachable = "mesh_unreachable";

    public static Task SendAsync(HttpContext context, int status, string code, string message)
    {
        var path = context.Request.Path.StartsWithSegments(DoorProof.Prefix, out var rest) ? rest : context.Request.Path;
        var (openAi, anthropic) = status switch
        {
            StatusCodes.Status403Forbidden => ("invalid_request_error", "permission_error"),
            StatusCodes.Status429TooManyRequests => ("rate_limit_error", "rate_limit_error"),
            >= 500 => ("server_error", "api_error"),
            _ => ("invalid_request_error", "invalid_request_error"),
        };
        context.Response.Clear();
        context.Response.StatusCode = status;
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
            context.Response.Headers.RetryAfter = "2";
        return context.Response.WriteAsJsonAsync<object>(
            path.StartsWithSegments("/api") ? new { error = message }
            : path.StartsWithSegments("/v1/messages") ? new { type = "error", error = new { type = anthropic, message } }
            : new { error = new { message, type = openAi, param = (string?)null, code } });
    }
}
