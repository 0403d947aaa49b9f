using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Platform.Keys;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Documents;

/// <summary>The files of a vector store, and their batches.</summary>
internal static class StoreFileEndpoints
{
    private const string Files = "/v1/vector_stores/{id}/files", Batches = "/v1/vector_stores/{id}/file_batches", Tag = "Documents";

    /// <summary>OpenAI's clients ask again after so many milliseconds. Otherwise they wait five seconds.</summary>
    private const string PollHeader = "openai-poll-after-ms", PollInterval = "250";

    public static void MapStoreFiles(this IEndpointRouteBuilder app)
    {
        app.MapPost(Files, AddAsync)
            .Describe<StoreFileRequest, VectorStoreFileView>(Tag, "Adds a file to a collection. It is indexed in the background.");
        app.MapGet(Files, ListAsync).Describe(Tag, "Lists a collection's files. It takes `filter`, `limit`, `after`, `before` and `order`.", 404);
        app.MapGet(Files + "/{file}", GetAsync).Describe(Tag, "Says whether a file is indexed, or why not.", 404);
        app.MapPost(Files + "/{file}", UpdateAsync).Describe<AttributesRequest, VectorStoreFileView>(Tag, "Replaces a file's attributes.");
        app.MapDelete(Files + "/{file}", RemoveAsync).Describe(Tag, "Removes a file from a collection.", 403, 404);
        app.MapGet(Files + "/{file}/content", ReadTextAsync).Describe(Tag, "Returns a file's passages.", 404);
        app.MapPost(Batches, AddBatchAsync).Describe<FileBatchRequest, FileBatchView>(Tag, "Adds several files to a collection.");
        app.MapGet(Batches + "/{batch}", GetBatchAsync).Describe(Tag, "Counts a batch's files by their status.", 404);
        app.MapGet(Batches + "/{batch}/files", ListBatchAsync).Describe(Tag, "Lists a batch's files.", 404);
        app.MapPost(Batches + "/{batch}/cancel", CancelAsync).Describe(Tag, "Cancels the files of a batch that have not been read.", 403, 404);
        app.MapPut("/mesh/collections/{id}/files", PutAsync)
            .Describe(Tag, "Stores the body as the collection's file with this `name`, in place of an older one.", 403, 404, 413);
    }

    private static async Task<VectorStoreFileView> AddAsync(HttpContext context, CollectionFiles files, string id)
    {
        var addition = await IgnoredFields.ReadAsync(context, StoreFields.ReadFile);
        await files.AddAsync(Caller.Of(context), id, [addition], null, context.RequestAborted);
        return await GetAsync(context, files, id, addition.FileId);
    }

    private static async Task<VectorStoreFileView> PutAsync(
        HttpContext context, CollectionStore collections, CollectionFiles files, ContentStore contents, string id, string? name)
    {
        var (caller, aborted, fileName) = (Caller.Of(context), context.RequestAborted, StoredFile.CheckName(name, "name"));
        FileEndpoints.AllowUpload(context, Document.MaxBytes);
        CollectionStore.RequireOwner(caller, await collections.GetAsync(caller, id, aborted));
        return VectorStoreFileView.Of(await contents.ReceiveAsync(
            caller.Id, context.Request.Body, Document.MaxBytes, upload => files.PutAsync(caller, id, fileName, upload, aborted), aborted));
    }

    private static Task<ListView<VectorStoreFileView>> ListAsync(HttpContext context, CollectionFiles files, string id, string? filter) =>
        ReadListAsync(context, files, id, null, filter);

    private static async Task<VectorStoreFileView> GetAsync(HttpContext context, CollectionFiles files, string id, string file)
    {
        context.Response.Headers[PollHeader] = PollInterval;
        return VectorStoreFileView.Of(await files.GetAsync(Caller.Of(context), id, file, context.RequestAborted));
    }

    private static async Task<VectorStoreFileView> UpdateAsync(HttpContext context, CollectionFiles files, string id, string file)
    {
        var attributes = await IgnoredFields.ReadAsync(context, body => body.PropertyNames(64).Contains("attributes")
            ? StoreFields.ReadPairs(body, "attributes") : throw ApiErrors.Missing("attributes"));
        return VectorStoreFileView.Of(await files.SetAttributesAsync(Caller.Of(context), id, file, attributes, context.RequestAborted));
    }

    private static async Task<DeletionView> RemoveAsync(HttpContext context, CollectionFiles files, string id, string file)
    {
        await files.RemoveAsync(Caller.Of(context), id, file, context.RequestAborted);
        return new(file, "vector_store.file.deleted");
    }

    private static async Task<FileTextView> ReadTextAsync(HttpContext context, CollectionFiles files, string id, string file) =>
        new((await files.ReadTextAsync(Caller.Of(context), id, file, context.RequestAborted)).ConvertAll(text => new PassageText(text)));

    private static async Task<FileBatchView> AddBatchAsync(
        HttpContext context, CollectionStore collections, CollectionFiles files, TimeProvider time, string id)
    {
        var (additions, batch) = (await IgnoredFields.ReadAsync(context, StoreFields.ReadFiles), Page.NewId("vsfb_", time.GetUtcNow()));
        await files.AddAsync(
            Caller.Of(context), id, additions is [] ? throw ApiErrors.Missing("file_ids") : additions, batch, context.RequestAborted);
        return await GetBatchAsync(context, collections, files, id, batch);
    }

    /// <summary>A batch is only a mark on its files.</summary>
    private static async Task<FileBatchView> GetBatchAsync(
        HttpContext context, CollectionStore collections, CollectionFiles files, string id, string batch)
    {
        await collections.GetAsync(Caller.Of(context), id, context.RequestAborted);
        context.Response.Headers[PollHeader] = PollInterval;
        return await files.SumAsync(id, batch, null, context.RequestAborted) is [_, ..] sums
            ? new(batch, id, FileView.SecondsOf(sums.Min(sum => sum.FirstCreated))!.Value, FileCounts.Of(sums))
            : throw ApiErrors.NotFound(
                $"The collection has no files of a batch with the id '{StoredFile.Shown(batch)}'.", "batch_id", "batch_not_found");
    }

    private static async Task<ListView<VectorStoreFileView>> ListBatchAsync(
        HttpContext context, CollectionStore collections, CollectionFiles files, string id, string batch, string? filter) =>
        await ReadListAsync(context, files, id, (await GetBatchAsync(context, collections, files, id, batch)).Id, filter);

    private static async Task<FileBatchView> CancelAsync(
        HttpContext context, CollectionStore collections, CollectionFiles files, string id, string batch)
    {
        await files.CancelAsync(Caller.Of(context), id, batch, context.RequestAborted);
        return await GetBatchAsync(context, collections, files, id, batch);
    }

    private static async Task<ListView<VectorStoreFileView>> ReadListAsync(
        HttpContext context, CollectionFiles files, string id, string? batch, string? filter)
    {
        var (items, hasMore) = await files.ListAsync(
            Caller.Of(context), id, batch, ListQuery.OneOf("filter", filter, FileStatus.All), StoreFields.ReadPage(context.Request),
            context.RequestAborted);
        return new(items.ConvertAll(VectorStoreFileView.Of), hasMore);
    }
}
