using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Documents.Extraction;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;

namespace Router.Api.Features.Extraction;

/// <param name="Pages">0: the format has none.</param>
/// <param name="Warning">What was left out, such as scanned pages.</param>
internal sealed record ExtractedText(string Text, int Pages, string? Warning);

/// <summary><c>POST /mesh/documents/extract</c>.</summary>
internal static class ExtractEndpoint
{
    // The server's limit is higher than ours, because its refusal names the limit of JSON bodies.
    public static void MapExtraction(this IEndpointRouteBuilder app) => app.MapPost("/mesh/documents/extract", ExtractAsync)
        .WithMetadata(new RequestSizeLimitAttribute(Document.MaxBytes + (1 << 20)))
        .Accepts<Stream>("application/octet-stream").Produces<ExtractedText>()
        .Describe("Documents", "Returns the text of a file, and keeps nothing. The extension of `name` is a hint of its format.", 413);

    private static async Task<IResult> ExtractAsync(HttpContext context, Extractor extractor, string? name)
    {
        var bytes = await ReadAsync(context);
        try
        {
            var document = await extractor.ExtractAsync(name ?? "", bytes, isBackground: false, context.RequestAborted);
            BodyBudget.ShareOf(context).GrowTo(2L * document.Text.Length);
            context.Response.Headers.CacheControl = "no-store";
            return Results.Json(new ExtractedText(document.Text, document.Sections[^1].Page, document.Warning));
        }
        catch (DocumentException fault)
        {
            throw ApiErrors.Invalid(null, fault.Message, fault.Code);
        }
        catch (IOException fault)
        {
            throw new ApiException(ErrorKind.Unavailable, fault.Message, code: "extraction_unavailable") { RetryAfter = TimeSpan.FromSeconds(5) };
        }
    }

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContext context)
    {
        if (context.Request.Headers.ContentEncoding is { Count: > 0 } coding && coding != "identity")
            throw HttpErrors.UnknownEncoding(coding.ToString());
        var (share, buffer) = (BodyBudget.ShareOf(context), new byte[64 << 10]);
        using var body = new MemoryStream();
        try
        {
            while (context.Request.ContentLength is not > Document.MaxBytes)
            {
                if (await context.Request.Body.ReadAsync(buffer, context.RequestAborted) is not (> 0 and var read))
                    return body.GetBuffer().AsMemory(0, (int)body.Length);
                if (body.Length + read > Document.MaxBytes)
                    break;
                share.GrowTo(body.Length + read);
                body.Write(buffer, 0, read);
            }
        }
        catch (Exception fault) when (fault is InvalidDataException or InvalidOperationException)
        {
            throw ApiErrors.Invalid(null, "The request body does not match its 'Content-Encoding' header.", "invalid_encoding");
        }
        throw new HttpException(StatusCodes.Status413PayloadTooLarge, $"A file may have {Document.MaxBytes >> 20} MiB.", "body_too_large");
    }
}
