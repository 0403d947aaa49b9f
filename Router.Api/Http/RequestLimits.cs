using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Store.Settings;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;

namespace Router.Api.Http;

/// <summary>The limits on a request's size and speed, and the refusals that name them.</summary>
internal static class RequestLimits
{
    public const double MinBytesPerSecond = 240;   // Kestrel's

    /// <summary>What images and files may add to a body: their base64, and an eighth more for line breaks and JSON's escapes.</summary>
    public const int ImageBytes = ImageLimits.RequestBytes / 2 * 3;

    private const int MaxUrlBytes = 8 << 10, MaxHeaderBytes = 16 << 10, MaxHeaders = 64;

    /// <summary>Kestrel refuses without a body. So it reads this many times the limit, and the router refuses.</summary>
    private const int Margin = 4;

    private const int UsualBodyBytes = 4 << 20, LargeBodyBytes = 16 << 20;

    /// <summary>Clients send whole documents there, and Ollama's send a whole history for the server to truncate.</summary>
    private static readonly PathString[] LargeRoutes = ["/api", "/v1/embeddings", "/embeddings", "/embedding", "/v1/rerank", "/v1/reranking", "/rerank", "/reranking"];

    private static readonly PathString[] ImageRoutes =
    [
        "/v1/chat/completions", "/v1/responses", "/v1/messages", "/api/chat", "/api/generate", "/completion", "/completions", "/v1/tokenize", "/apply-template", "/mesh/select",
    ];

    public static void Apply(KestrelServerLimits limits, RouterOptions options)
    {
        limits.MaxRequestBodySize = options.MaxBodyBytes ?? UsualBodyBytes;
        limits.MaxRequestLineSize = Margin * MaxUrlBytes;
        limits.MaxRequestHeadersTotalSize = Margin * MaxHeaderBytes;
        limits.MaxRequestHeaderCount = Margin * MaxHeaders;
    }

    /// <summary>Before decompression, which takes its limit from here.</summary>
    public static void LimitBody(HttpContext context)
    {
        if ((IsLarge(context) || TakesImages(context)) && context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
            body.MaxRequestBodySize = TextBytes(context) + (TakesImages(context) ? ImageBytes : 0);
    }

    /// <summary>The limit on a body without its images, which the body's reader must check. Null on a route without images, where the server checks it.</summary>
    public static int? TextLimitOf(HttpContext context) => TakesImages(context) ? TextBytes(context) : null;

    /// <exception cref="ApiException">414 or 431.</exception>
    public static Task CheckAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Length is > MaxUrlBytes and var length)
            throw new HttpException(
                StatusCodes.Status414UriTooLong, $"The URL has {length} bytes. The limit is {Size(MaxUrlBytes)}.", code: "url_too_long");
        var (count, bytes) = (0, 0);
        foreach (var (name, values) in context.Request.Headers)
            foreach (var value in values)
                (count, bytes) = (count + 1, bytes + name.Length + ": \r\n".Length + (value?.Length ?? 0));
        if (count > MaxHeaders)
            throw Headers($"The request has {count} headers. The limit is {MaxHeaders}.");
        if (bytes > MaxHeaderBytes)
            throw Headers($"The request's headers have {bytes} bytes, cookies included. The limit is {Size(MaxHeaderBytes)}.");
        return next(context);

        static ApiException Headers(string message) => new HttpException(StatusCodes.Status431RequestHeaderFieldsTooLarge, message, code: "headers_too_large");
    }

    public static ApiException BodyTooLarge(HttpContext context, bool mayHaveImages) => new HttpException(
        StatusCodes.Status413PayloadTooLarge,
        $"The request body is too large. The limit is {Size(TextBytes(context))}, also after decompression. Mesh__Router__MaxBodyBytes sets it."
        + (mayHaveImages && TakesImages(context)
            ? $" Images and files do not count: they may have {ImageLimits.RequestBytes >> 20} MiB together." : ""), code: "body_too_large");

    public static ApiException BodyTooSlow() => new HttpException(
        StatusCodes.Status408RequestTimeout, $"The request body arrived too slowly. The minimum is {MinBytesPerSecond} bytes a second.");

    private static int TextBytes(HttpContext context) =>
        context.RequestServices.GetRequiredService<IOptions<RouterOptions>>().Value.MaxBodyBytes ?? (IsLarge(context) ? LargeBodyBytes : UsualBodyBytes);

    private static bool TakesImages(HttpContext context) => Array.Exists(ImageRoutes, context.Request.Path.StartsWithSegments);

    private static bool IsLarge(HttpContext context) => Array.Exists(LargeRoutes, context.Request.Path.StartsWithSegments);

    private static string Size(int bytes) =>
        bytes % (1 << 20) == 0 ? $"{bytes >> 20} MiB ({bytes} bytes)" : bytes % (1 << 10) == 0 ? $"{bytes >> 10} KiB ({bytes} bytes)" : $"{bytes} bytes";
}
