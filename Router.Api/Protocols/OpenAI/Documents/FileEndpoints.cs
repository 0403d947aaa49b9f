using System.Globalization;
using Mesh.Contracts.Requests;
using Mesh.Features.Documents.Files;
using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Protocols.OpenAI.Documents;

/// <summary><c>/v1/files</c>.</summary>
internal static class FileEndpoints
{
    private const string Path = "/v1/files", Tag = "Documents", Lifetime = "expires_after[seconds]";
    private const int MaxFields = 16, MaxField = 256, FormBytes = 1 << 20;

    private static readonly string[] Purposes = ["assistants", "batch", "fine-tune", "vision", "user_data", "evals"];

    public static void MapFiles(this IEndpointRouteBuilder app)
    {
        app.MapPost(Path, UploadAsync)
            .Describe(Tag, "Stores a file. The body is a form with `file`, `purpose` and optionally `expires_after[seconds]`.", 413);
        app.MapGet(Path, ListAsync).Describe(Tag, "Lists your files. It takes `purpose`, `limit`, `after` and `order`.");
        app.MapGet(Path + "/{id}", GetAsync).Describe(Tag, "Describes one of your files.", 404);
        app.MapGet(Path + "/{id}/content", DownloadAsync).Produces<Stream>(contentType: "application/octet-stream")
            .Describe(Tag, "Returns the bytes of one of your files.", 404);
        app.MapDelete(Path + "/{id}", DeleteAsync).Describe(Tag, "Deletes one of your files, also from every collection.", 404);
    }

    /// <summary>Lets a body have a file of this size. The store counts its bytes, and holds only a part of them in memory.</summary>
    public static void AllowUpload(HttpContext context, long maxBytes)
    {
        if (context.Request.ContentLength > maxBytes + FormBytes)
            throw ContentStore.TooLarge(maxBytes);
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
            body.MaxRequestBodySize = maxBytes + FormBytes;
        BodyBudget.ShareOf(context).GrowTo(Math.Min(context.Request.ContentLength ?? FormBytes, FormBytes));
    }

    /// <summary>The form is read as a stream, because ASP.NET's own would copy the file into the system's folder of temporary files.</summary>
    private static async Task<FileView> UploadAsync(HttpContext context, ContentStore contents, FileStore files, DocumentLimits limits)
    {
        if (context.Request.GetMultipartBoundary() is not { Length: > 0 and <= MaxField } boundary)
            throw ApiErrors.Invalid("file", "Send the file as 'multipart/form-data', with the fields 'file' and 'purpose'.");
        AllowUpload(context, limits.FileBytes);
        var form = new MultipartReader(boundary, context.Request.Body);
        var (fields, aborted) = (new Dictionary<string, string>(), context.RequestAborted);
        try
        {
            var file = await ReadToFileAsync(form, fields, aborted) ?? throw ApiErrors.Missing("file");
            var name = StoredFile.CheckName(file.FileName, "file");
            return await contents.ReceiveAsync(Caller.Of(context).Id, file.FileStream!, limits.FileBytes, async upload =>
            {
                if (await ReadToFileAsync(form, fields, aborted) is not null)
                    throw ApiErrors.Invalid("file", "Send one file in each request.");
                var purpose = ListQuery.OneOf("purpose", fields.GetValueOrDefault("purpose"), Purposes) ?? throw ApiErrors.Missing("purpose");
                WarningHeader.Add(context.Response.Headers, fields.Keys.Except(["purpose", Lifetime, "expires_after[anchor]"]));
                return FileView.Of(await files.AddAsync(upload, name, purpose, LifetimeOf(fields), aborted));
            }, aborted);
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException and not BadHttpRequestException)
        {
            throw ApiErrors.Invalid("file", "The body is no whole 'multipart/form-data'.");
        }
    }

    /// <returns>Null: the form has ended.</returns>
    private static async Task<FileMultipartSection?> ReadToFileAsync(
        MultipartReader form, Dictionary<string, string> fields, CancellationToken cancellationToken)
    {
        for (var count = 0; await form.ReadNextSectionAsync(cancellationToken) is { } section; count++)
        {
            if (section.AsFileSection() is { } file)
                return file;
            using var reader = new StreamReader(section.Body);
            var value = new char[MaxField];
            var length = await reader.ReadBlockAsync(value, cancellationToken);
            if (count == MaxFields || length == MaxField || section.AsFormDataSection() is not { Name: not "file" } field)
                throw ApiErrors.Invalid("file", $"The form needs a 'file' with a file name, and at most {MaxFields} short fields beside it.");
            fields[field.Name] = new(value, 0, length);
        }
        return null;
    }

    private static TimeSpan? LifetimeOf(Dictionary<string, string> fields) => !fields.TryGetValue(Lifetime, out var given) ? null
        : int.TryParse(given, CultureInfo.InvariantCulture, out var seconds) && seconds is >= 3600 and <= 2_592_000 ? TimeSpan.FromSeconds(seconds)
        : throw ListQuery.Invalid(Lifetime, given, "a whole number from 3600 to 2592000");

    private static async Task<ListView<FileView>> ListAsync(HttpContext context, FileStore files, string? purpose)
    {
        var page = StoreFields.ReadPage(context.Request, 10_000, 10_000);
        var (items, hasMore) = await files.ListAsync(Caller.Of(context), purpose, page, context.RequestAborted);
        return new(items.ConvertAll(FileView.Of), hasMore);
    }

    private static async Task<FileView> GetAsync(HttpContext context, FileStore files, string id) =>
        FileView.Of(await files.GetAsync(Caller.Of(context), id, context.RequestAborted));

    /// <summary>A browser must not show a user's file as a page of the router.</summary>
    private static async Task DownloadAsync(HttpContext context, FileStore files, ContentStore contents, string id)
    {
        var (file, response) = (await files.GetAsync(Caller.Of(context), id, context.RequestAborted), context.Response);
        var disposition = new ContentDispositionHeaderValue("attachment");
        disposition.SetHttpFileName(file.Name[(file.Name.LastIndexOf('/') + 1)..]);
        (response.ContentType, response.ContentLength) = ("application/octet-stream", file.Bytes);
        response.Headers.ContentDisposition = $"{disposition}";
        (response.Headers.XContentTypeOptions, response.Headers.CacheControl) = ("nosniff", "no-store");
        await foreach (var part in contents.ReadAsync(file, context.RequestAborted))
            await response.Body.WriteAsync(part, context.RequestAborted);
    }

    private static async Task<DeletionView> DeleteAsync(HttpContext context, FileStore files, string id)
    {
        await files.DeleteAsync(Caller.Of(context), id, context.RequestAborted);
        return new(id, "file");
    }
}
