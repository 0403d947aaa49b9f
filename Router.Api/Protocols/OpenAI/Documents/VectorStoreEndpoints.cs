using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Contracts.Documents;
using Mesh.Contracts.Requests;
using Mesh.Features;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Features.Documents.Search;
using Mesh.Features.Encoders;
using Mesh.Platform.Keys;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Documents;

/// <summary><c>/v1/vector_stores</c>, which are the mesh's collections.</summary>
internal static class VectorStoreEndpoints
{
    private const string Path = "/v1/vector_stores", Tag = "Documents";
    private const int MaxQuestions = 8, MaxReaders = 1000;

    public static void MapVectorStores(this IEndpointRouteBuilder app)
    {
        app.MapPost(Path, CreateAsync).Describe<VectorStoreRequest, VectorStoreView>(Tag, "Makes a collection, which only you can read.");
        app.MapGet(Path, ListAsync)
            .Describe(Tag, "Lists your collections and those shared with you. It takes `limit`, `after`, `before` and `order`.");
        app.MapGet(Path + "/{id}", GetAsync).Describe(Tag, "Describes a collection, and how far it is indexed.", 404);
        app.MapPost(Path + "/{id}", UpdateAsync)
            .Describe<VectorStoreRequest, VectorStoreView>(Tag, "Changes a collection's name, metadata or expiry.");
        app.MapDelete(Path + "/{id}", DeleteAsync).Describe(Tag, "Deletes a collection. Files from `/v1/files` stay.", 403, 404);
        app.MapPost(Path + "/{id}/search", SearchAsync).Describe<StoreSearchRequest, SearchResultsView>(Tag, "Finds passages, the best first.");
        app.MapPut("/mesh/collections/{id}/sharing", ShareAsync)
            .Describe<SharingRequest, VectorStoreView>(Tag, "Replaces those who may read a collection.");
    }

    private static async Task<VectorStoreView> CreateAsync(HttpContext context, CollectionStore collections, CollectionFiles files)
    {
        var caller = Caller.Of(context);
        var (settings, additions) = await IgnoredFields.ReadAsync(
            context, body => (StoreFields.ReadSettings(body)(new()), StoreFields.ReadFiles(body)));
        return await ViewAsync(context, await collections.CreateAsync(
            caller, settings, (sql, id) => files.Add(sql, caller, id, additions, null), context.RequestAborted));
    }

    private static async Task<ListView<VectorStoreView>> ListAsync(HttpContext context, CollectionStore collections)
    {
        var (items, hasMore) = await collections.ListAsync(Caller.Of(context), StoreFields.ReadPage(context.Request), context.RequestAborted);
        var views = new List<VectorStoreView>();
        foreach (var collection in items)
            views.Add(await ViewAsync(context, collection));
        return new(views, hasMore);
    }

    private static async Task<VectorStoreView> GetAsync(HttpContext context, CollectionStore collections, string id) =>
        await ViewAsync(context, await collections.GetAsync(Caller.Of(context), id, context.RequestAborted));

    private static async Task<VectorStoreView> UpdateAsync(HttpContext context, CollectionStore collections, string id)
    {
        var change = await IgnoredFields.ReadAsync(context, StoreFields.ReadSettings);
        return await ViewAsync(context, await collections.UpdateAsync(Caller.Of(context), id, change, context.RequestAborted));
    }

    private static async Task<DeletionView> DeleteAsync(HttpContext context, CollectionStore collections, string id)
    {
        await collections.DeleteAsync(Caller.Of(context), id, context.RequestAborted);
        return new(id, "vector_store.deleted");
    }

    private static async Task<SearchResultsView> SearchAsync(HttpContext context, IDocuments documents, string id)
    {
        var (questions, query) = await IgnoredFields.ReadAsync(context, body => (ReadQuestions(body), DocumentQuery.Read(body, [id])));
        var found = await documents.SearchAsync(Caller.Of(context), query, questions, context.RequestAborted);
        return new(questions, [.. found.Select(SearchResultView.Of)]);
    }

    private static string[] ReadQuestions(JsonFields body)
    {
        var questions = body.Peek("query", out var query) && query.ValueKind == JsonValueKind.Array
            ? StoreFields.ReadTexts(body, "query", MaxQuestions) : [body.RequiredText("query")];
        return questions.Length > 0 && questions.All(text => text.Trim().Length is > 0 and <= DocumentSearch.MaxQuestion) ? questions
            : throw ApiErrors.Invalid("query", $"Invalid 'query': expected 1 to {DocumentSearch.MaxQuestion} characters.");
    }

    private static async Task<VectorStoreView> ShareAsync(HttpContext context, CollectionStore collections, UserList users, string id)
    {
        var (caller, aborted) = (Caller.Of(context), context.RequestAborted);
        var (isForEverybody, names) = await IgnoredFields.ReadAsync(
            context, body => (body.Flag("everybody"), StoreFields.ReadTexts(body, "users", MaxReaders)));
        CollectionStore.RequireOwner(caller, await collections.GetAsync(caller, id, aborted));
        var known = names.Length == 0 ? [] : (await users.ReadAsync(aborted)).FindAll(user => user.Credentials.Count > 0);
        // A name can pass to somebody else. Clients send the whole list again, so a name that is on it still means the same user.
        var before = (await collections.ListReadersAsync(id, aborted)).ToLookup(reader => reader.Name);
        var readers = names.SelectMany(name => before.Contains(name) ? before[name] : [Find(name)]).ToList();
        return await ViewAsync(context, await collections.ShareAsync(caller, id, isForEverybody, readers, aborted));

        (string, string) Find(string name)
        {
            try
            {
                var user = UserList.Find(known, name, "users");
                return (user.Id, user.Name);
            }
            catch (ApiException fault) when (fault.Kind == ErrorKind.NotFound)
            {
                throw ApiErrors.Invalid("users", $"There is no user named '{StoredFile.Shown(name)}'.", fault.Code);
            }
        }
    }

    private static async Task<VectorStoreView> ViewAsync(HttpContext context, Collection collection)
    {
        var (services, settings, aborted) = (context.RequestServices, collection.Settings, context.RequestAborted);
        var (embedder, isOwn) = (services.GetRequiredService<SearchModels>().ForPassages(), Caller.Of(context).Ids.Contains(collection.Owner));
        var sums = await services.GetRequiredService<CollectionFiles>().SumAsync(collection.Id, null, embedder?.Identity, aborted);
        var readers = isOwn ? await services.GetRequiredService<CollectionStore>().ListReadersAsync(collection.Id, aborted) : [];
        return new(
            collection.Id, FileView.SecondsOf(collection.Created)!.Value, settings.Name, settings.Description, sums.Sum(sum => sum.Bytes),
            FileCounts.Of(sums), settings.IdleDays is { } days ? new("last_active_at", days) : null, FileView.SecondsOf(collection.Expires),
            FileView.SecondsOf(collection.Used)!.Value, JsonElement.Parse(settings.Metadata),
            new(isOwn, collection.OwnerName, collection.IsForEverybody, readers.ConvertAll(reader => reader.Name),
                sums.Sum(sum => sum.Passages), sums.Sum(sum => sum.Embedded), embedder?.Name));
    }
}
