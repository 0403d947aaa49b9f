using Router.Api.Http.Json;

namespace Router.Api.Http.Security;

/// <summary>
/// Ollama and llama-server read every body as JSON, and their examples use <c>curl -d</c>, which calls it a form. A page sends its origin, and must still name the
/// type that needs a preflight.
/// </summary>
internal static class UntypedBodies
{
    private static readonly PathString[] Areas =
    [
        "/v1", "/api", "/completion", "/completions", "/infill", "/embedding", "/embeddings", "/tokenize", "/detokenize", "/apply-template", "/props", "/slots",
    ];

    /// <summary>Before the routing.</summary>
    public static void ReadAsJson(HttpRequest request)
    {
        if (request.Headers.Origin.Count == 0 && Areas.Any(request.Path.StartsWithSegments) && !request.Path.StartsWithSegments("/v1/files"))
            request.ContentType = JsonResponse.ContentType;
    }
}
