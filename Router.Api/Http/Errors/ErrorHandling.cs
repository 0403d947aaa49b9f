using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Store;
using ServiceDefaults;

namespace Router.Api.Http.Errors;

/// <summary>Turns every failure, and every answer without a body, into an error object.</summary>
internal sealed partial class ErrorHandling(RequestDelegate next, IMeshNode node, ILogger<ErrorHandling> log)
{
    /// <summary>What a replica that may not serve still answers. People need governance to admit its key, and a halt must never be turned away.</summary>
    private static readonly string[] AlwaysServed = ["/health", "/alive", "/healthz", "/metrics", "/dapr", "/chorus", "/governance", "/ledger"];

    public async Task InvokeAsync(HttpContext context)
    {
        try
        {
            // gRPC has errors of its own, and checks the node itself.
            if (node.Refusal is { } refusal && !AlwaysServed.Any(path => context.Request.Path.StartsWithSegments(path))
                && context.Request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) != true)
                throw Refused(refusal);
            await next(context);
            if (!context.Response.HasStarted && context.Response is { StatusCode: >= 400, ContentLength: null, ContentType: null })
                await ErrorBody.SendAsync(context, Describe(context));
        }
        catch (Exception) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has gone; nobody is there to tell.
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            await ErrorBody.SendAsync(context, Translate(context, e));
        }
    }

    /// <returns>Null: it is a defect, or a fault of the connection.</returns>
    public static ApiException? Translate(Exception e, IMeshNode node)
    {
        var known = e as ApiException;
        if (node.Refusal is { } refusal && (e is OperationCanceledException || known?.Code is ApiErrors.NoneReady or ApiErrors.MeshHalted))
            return Refused(refusal);
        // A halted mesh connects no experts, so after a restart none is known: that is not the reason.
        if (!node.MaySpeak && (e is OperationCanceledException || known?.Code is ApiErrors.NoneReady or ApiErrors.MeshHalted))
            return ApiErrors.Halted(node.HaltReasons);
        return e is StateStoreException
            ? new(ErrorKind.Unavailable, $"{e.Message} Please try again later.", code: "state_unavailable") { RetryAfter = TimeSpan.FromSeconds(5) }
            : known;
    }

    private ApiException Translate(HttpContext context, Exception e)
    {
        if (Translate(e, node) is { } known)
            return known;
        if (e is BadHttpRequestException bad)
            return bad.StatusCode switch
            {
                StatusCodes.Status408RequestTimeout => RequestLimits.BodyTooSlow(),
                StatusCodes.Status413PayloadTooLarge => RequestLimits.BodyTooLarge(context, mayHaveImages: true),
                _ => new HttpException(bad.StatusCode, BadRequests.Describe(bad)),
            };
        LogDefect(e, context.Request.Method, context.Request.Path);
        return ApiErrors.Internal();
    }

    private static ApiException Refused(string refusal) => new(ErrorKind.Unavailable, refusal, code: "replica_not_ready") { RetryAfter = TimeSpan.FromSeconds(1) };

    private static ApiException Describe(HttpContext context)
    {
        var (method, path, status) = (context.Request.Method, context.Request.Path, context.Response.StatusCode);
        return status switch
        {
            404 => ApiErrors.NotFound($"Invalid URL ({method} {path}). The base address for clients is {BaseOf(context.Request)}.", code: "unknown_url"),
            405 => new HttpException(405, $"Not allowed to {method} on {path}. Allowed: {context.Response.Headers.Allow}.", code: "method_not_supported"),
            415 => HttpErrors.NotJson(),
            _ => new HttpException(status, $"The request was refused with status {status}."),
        };
    }

    /// <summary>Anthropic's and Ollama's clients add their prefix themselves, all others expect it in their base address.</summary>
    private static string BaseOf(HttpRequest request) => ReverseProxy.AddressOf(request)
        + (request.Path.Value is { } path && (path.Contains("/messages", StringComparison.Ordinal) || (path.Contains("/api/", StringComparison.Ordinal)
            && !path.Contains("/api/v1", StringComparison.Ordinal))) ? "" : "/v1");

    [LoggerMessage(LogLevel.Error, "{Method} {Path} failed")]
    private partial void LogDefect(Exception e, string method, string path);
}
