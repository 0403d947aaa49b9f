using System.Buffers;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Router.Api.Http.Json;

/// <summary>Reads the JSON object of a request, bounded in size (see <see cref="RequestLimits"/>) and depth.</summary>
internal static class RequestBody
{
    /// <summary>A request that only announces a large body gets no more memory than this.</summary>
    private const int MaxReservedBytes = 64 << 10;

    private const int ReadBytes = 16 << 10;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 48 };

    /// <summary>What <paramref name="read"/> makes of the body. It must copy what it keeps: the document ends with this call.</summary>
    /// <exception cref="ApiException">As below, or of <paramref name="read"/>.</exception>
    public static async Task<T> ReadAsync<T>(HttpContext context, Func<JsonFields, T> read)
    {
        using var document = await ReadAsync(context.Request, context.RequestAborted);
        return read(new(document.RootElement));
    }

    /// <exception cref="ApiException">It is no JSON object: 400, or 415 when it does not even say that it is JSON, or is in an unknown encoding.</exception>
    public static async Task<JsonDocument> ReadAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        // Also what keeps a page of another origin from posting here without being asked: browsers send this type only after a preflight.
        if (!request.HasJsonContentType())
            throw HttpErrors.NotJson();
        // What the server knew to decode it has decoded, and taken the header away.
        if (request.Headers.ContentEncoding is { Count: > 0 } coding && coding != "identity")
            throw HttpErrors.UnknownEncoding(coding.ToString());
        var textLimit = RequestLimits.TextLimitOf(request.HttpContext);
        var bytes = await ReadBytesAsync(request, textLimit, cancellationToken);
        var document = Parse(request.HttpContext, bytes, textLimit);
        if (document.RootElement.ValueKind == JsonValueKind.Object)
        {
            // The routes that take images are those that take conversations.
            if (textLimit is not null && CutCharacters.HasHistory(new(document.RootElement) { IgnoresCase = true }))
                CutCharacters.Mend(bytes.Span);
            if (request.HttpContext.Features.Get<IBodyObserver>() is { } observer)
                await observer.OnReadAsync(document.RootElement, cancellationToken);
            return document;
        }
        var kind = JsonFields.Kind(document.RootElement);
        document.Dispose();
        throw ApiErrors.BadJson($"expected an object, but got {kind} instead.");
    }

    private static async Task<Memory<byte>> ReadBytesAsync(HttpRequest request, int? textLimit, CancellationToken cancellationToken)
    {
        using var body = new MemoryStream((int)Math.Min(request.ContentLength ?? 0, MaxReservedBytes));
        BodyBudget.Share? share = null;
        using var buffer = MemoryPool<byte>.Shared.Rent(ReadBytes);
        try
        {
            while (await request.Body.ReadAsync(buffer.Memory, cancellationToken) is > 0 and var read)
            {
                if (body.Length + read > BodyBudget.FreeBytes)
                    (share ??= BodyBudget.ShareOf(request.HttpContext)).GrowTo(body.Length + read);
                body.Write(buffer.Memory.Span[..read]);
                if (body.Length > textLimit && body.Length - read <= textLimit && !BodyImages.MayBeginIn(BytesOf(body).Span))
                    throw RequestLimits.BodyTooLarge(request.HttpContext, mayHaveImages: false);
            }
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException)   // gzip and deflate, Brotli
        {
            throw ApiErrors.Invalid(null, "The request body does not match its 'Content-Encoding' header.", "invalid_encoding");
        }
        return BytesOf(body);
    }

    private static Memory<byte> BytesOf(MemoryStream body)
    {
        var bytes = body.GetBuffer().AsMemory(0, (int)body.Length);
        return bytes.Span.StartsWith(Encoding.UTF8.Preamble) ? bytes[Encoding.UTF8.Preamble.Length..] : bytes;
    }

    private static JsonDocument Parse(HttpContext context, ReadOnlyMemory<byte> body, int? textLimit)
    {
        try
        {
            if (body.Length > textLimit && BodyImages.Measure(body.Span, Options.MaxDepth) is var images && body.Length - images > textLimit)
                throw RequestLimits.BodyTooLarge(context, mayHaveImages: images > 0);
            return JsonDocument.Parse(body, Options);
        }
        catch (JsonException e)
        {
            throw ApiErrors.BadJson(JsonSyntax.Describe(body.Span, e, Options.MaxDepth));
        }
    }
}
