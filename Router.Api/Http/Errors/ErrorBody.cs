using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http.Doors;
using Router.Api.Http.Json;

namespace Router.Api.Http.Errors;

/// <summary>How an API tells an error: metadata of its endpoints, or a feature of its requests, where it is not as OpenAI does.</summary>
internal interface IErrorFormat
{
    void Write(Utf8JsonWriter json, HttpContext context, ApiException error);
}

/// <summary>Writes <c>{"error":{"message","type","param","code"}}</c>, or what the endpoint has instead.</summary>
internal static class ErrorBody
{
    public static void Write(Utf8JsonWriter json, ApiException error)
    {
        json.WriteStartObject();
        WriteField(json, error);
        json.WriteEndObject();
    }

    public static void WriteField(Utf8JsonWriter json, ApiException error)
    {
        json.WriteStartObject(Names.Error);
        json.WriteString(Names.Message, error.Message);
        json.WriteString(Names.Type, error.Type);
        json.WriteString(Names.Param, error.Parameter);
        json.WriteString(Names.Code, error.Code);
        json.WriteEndObject();
    }

    /// <summary>The error that the request was answered with; null when it was none.</summary>
    public static ApiException? SentTo(HttpContext context) => context.Items[typeof(ErrorBody)] as ApiException;

    public static async Task SendAsync(HttpContext context, ApiException error)
    {
        context.Items[typeof(ErrorBody)] = error;
        var response = context.Response;
        response.ContentLength = null;
        response.StatusCode = error.Status;
        response.ContentType = JsonResponse.ContentType;
        response.Headers[DoorErrors.Header] = error.Code ?? error.Type;
        var isSpent = error.Code == HttpErrors.QuotaSpent;
        if (isSpent)
            response.Headers["x-should-retry"] = "false";
        if (error.RetryAfter is { } wait && !(isSpent && SleepsUntilRetry(context.Request)))
            response.Headers.RetryAfter = $"{Math.Max(1, (int)Math.Ceiling(wait.TotalSeconds))}";
        if (error.Status == StatusCodes.Status401Unauthorized)
            response.Headers.WWWAuthenticate = "Bearer";
        using var json = Writers.Create(response.BodyWriter);
        if ((context.GetEndpoint()?.Metadata.GetMetadata<IErrorFormat>() ?? context.Features.Get<IErrorFormat>()) is { } format)
            format.Write(json, context, error);
        else
            Write(json, error);
        json.Flush();
        await response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    /// <summary>OpenAI's client for .NET ignores <c>x-should-retry</c>, and obeys a <c>Retry-After</c> of any length. It would hang until midnight.</summary>
    private static bool SleepsUntilRetry(HttpRequest request) => request.Headers.UserAgent.ToString().Contains("(.NET ", StringComparison.Ordinal);
}
