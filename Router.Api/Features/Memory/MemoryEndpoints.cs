using System.Globalization;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Features.Memory;
using Mesh.Features.Memory.Storage;
using Mesh.Platform.Keys;
using Mesh.Store;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory;

/// <summary><c>/mesh/memories</c>. Another user's memory is not found, also for an admin.</summary>
internal static class MemoryEndpoints
{
    private const string Path = "/mesh/memories";
    private const int DefaultLimit = 100, MaxLimit = 1000, MaxParameter = 256;

    public static void MapMemories(this IEndpointRouteBuilder app)
    {
        var routes = app.MapGroup("").AddEndpointFilter(async (context, next) => await WithStoreAsync(() => next(context).AsTask()));
        routes.MapPost(Path, AddAsync).Describe<AddMemoriesRequest, MemoryView>("Mesh", "Remembers corrections. Each replaces your older ones for the same question.");
        routes.MapGet(Path, ListAsync).Describe("Mesh", "Lists your memories and the shared ones, newest first. `after` is an id, and `query` has words to look for.");
        routes.MapDelete(Path, ClearAsync).Describe("Mesh", "Deletes all your memories with `all=true`. An admin can delete those of a key's name with `person`.", 403);
        routes.MapGet(Path + "/{id}", GetAsync).Describe("Mesh", "Returns one of your memories, or a shared one.", 404);
        routes.MapDelete(Path + "/{id}", DeleteAsync).Produces(StatusCodes.Status204NoContent).Describe("Mesh", "Deletes one of your memories at every router.", 404);
        routes.MapPost(Path + "/{id}/offer", OfferAsync).Describe("Mesh", "Lets voters read one of your memories. A vote for its hash then shares it.", 404);
        routes.MapGet(Path + "/offers/{hash}", GetOfferAsync).Describe("Mesh", "Returns a memory that its owner has offered to share.", 404);
    }

    /// <summary>Turns a failure of the store into a 503. A change may have been stored all the same, and repeating it does no harm.</summary>
    public static async Task<T> WithStoreAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (StateStoreException fault)
        {
            throw new ApiException(ErrorKind.Unavailable, $"{fault.Message} Please try again later.", code: "state_unavailable") { RetryAfter = TimeSpan.FromSeconds(5) };
        }
    }

    private static async Task<IResult> AddAsync(HttpContext context, MemoryFields fields, MemoryWriter writer, MemoryTable table)
    {
        var caller = Caller.Of(context);
        var (drafts, isList) = await RequestBody.ReadAsync(context, body => (fields.ReadAll(body, caller), body.Has("memories")));
        var views = (await writer.AddAsync(drafts, context.RequestAborted))
            .ConvertAll(added => ViewOf(added.Memory, caller, table) with { Replaced = added.Replaced, SuggestedEmbedder = added.SuggestedEmbedder });
        return isList ? Results.Ok(new { data = views }) : Results.Ok(views[0]);
    }

    private static async Task<MemoryList> ListAsync(HttpContext context, MemoryStore store, MemoryTable table, string? limit, string? after, string? query)
    {
        CheckQuery(context, "limit", "after", "query");
        var count = string.IsNullOrEmpty(limit) ? DefaultLimit
            : int.TryParse(limit, CultureInfo.InvariantCulture, out var number) && number is >= 1 and <= MaxLimit ? number
            : throw ApiErrors.Invalid("limit", $"Invalid 'limit': expected a whole number from 1 to {MaxLimit}.");
        var (caller, words) = (Caller.Of(context), query?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? []);
        await store.RefreshAsync(context.RequestAborted);
        var all = table.List(caller).Where(memory => words.All(word =>
            memory.Question.Contains(word, StringComparison.OrdinalIgnoreCase) || memory.Correction.Contains(word, StringComparison.OrdinalIgnoreCase))).ToList();
        var rest = string.IsNullOrEmpty(after) ? all : all.FindAll(memory => string.CompareOrdinal(memory.Id, after) < 0);
        var shown = rest.OrderByDescending(memory => memory.Id, StringComparer.Ordinal).Take(count);
        return new([.. shown.Select(memory => ViewOf(memory, caller, table))], rest.Count > count, all.Count);
    }

    private static async Task<MemoryView> GetAsync(HttpContext context, MemoryStore store, MemoryTable table, string id)
    {
        await store.RefreshAsync(context.RequestAborted);
        return ViewOf(table.Find(Caller.Of(context), id) ?? throw NotFound(), Caller.Of(context), table);
    }

    private static async Task<MemoryView> GetOfferAsync(HttpContext context, MemoryStore store, MemoryTable table, string hash)
    {
        await store.RefreshAsync(context.RequestAborted);
        return ViewOf(table.FindOffer(Caller.Of(context), hash) ?? throw NotFound("No memory with that hash is offered."), Caller.Of(context), table);
    }

    private static async Task<MemoryView> OfferAsync(HttpContext context, MemoryWriter writer, MemoryTable table, string id) =>
        ViewOf(await writer.OfferAsync(Caller.Of(context).Id, id, context.RequestAborted) ?? throw NotFound(), Caller.Of(context), table);

    private static async Task<IResult> DeleteAsync(HttpContext context, MemoryWriter writer, string id) =>
        await writer.DeleteAsync(Caller.Of(context).Id, id, context.RequestAborted) ? Results.NoContent() : throw NotFound();

    /// <param name="person">Without it, nobody could delete what a revoked key has left.</param>
    private static async Task<DeletedMemories> ClearAsync(HttpContext context, MemoryWriter writer, string? all, string? person)
    {
        CheckQuery(context, "all", "person");
        if (all != "true")
            throw ApiErrors.Invalid("all", "To delete all your memories, send 'all=true'. To delete one, add its id to the path.");
        if (person is not null)
            Authentication.RequireAdmin(context);
        var caller = Caller.Of(context);
        return new(await writer.ClearAsync(owner => person is null ? owner == caller.Id : Caller.NameOf(owner) == person, context.RequestAborted));
    }

    private static void CheckQuery(HttpContext context, params string[] known)
    {
        if (context.Request.Query.Any(pair => !known.Contains(pair.Key) || pair.Value is not [{ Length: <= MaxParameter }]))
            throw ApiErrors.Invalid(null, $"Invalid query. Expected any of {string.Join(", ", known)}, each at most once and with at most {MaxParameter} characters.");
    }

    private static MemoryView ViewOf(StoredMemory memory, Caller caller, MemoryTable table) => new(
        memory.Id, memory.Question, memory.Correction, memory.Created, memory.Label.Name(), memory.Hash,
        table.Shared().Contains(memory.Id), memory.Owner == caller.Id, memory.UntrustedMachines);

    private static ApiException NotFound(string message = "You have no memory with that id.") => ApiErrors.NotFound(message, code: "memory_not_found");
}
