using Mesh.Contracts.Requests;
using Mesh.Features.Batches;
using Mesh.Governance.Http;
using Mesh.Platform.Keys;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Protocols.OpenAI.Documents;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.OpenAI.Batches;

/// <summary><c>/v1/batches</c>.</summary>
internal static class BatchEndpoints
{
    private const string Path = "/v1/batches", Tag = "Batches";

    public static void MapBatches(this IEndpointRouteBuilder app)
    {
        app.MapPost(Path, CreateAsync).Describe<BatchRequest, BatchView>(Tag, "Runs a file of requests on idle machines, within 24 hours.");
        app.MapGet(Path, ListAsync).Describe(Tag, "Lists your batches, newest first. It takes `limit` and `after`. `all` needs the role admin.");
        app.MapGet(Path + "/{id}", GetAsync).Describe(Tag, "Describes one of your batches, and how far it is.", 404);
        app.MapPost(Path + "/{id}/cancel", CancelAsync).Describe(Tag, "Ends a batch, and keeps its results so far. An admin may cancel any.", 404, 409);
    }

    private static async Task<BatchView> CreateAsync(HttpContext context, BatchStore store, IMeshNode node)
    {
        var (file, endpoint, metadata, lifetime) = await IgnoredFields.ReadAsync(context, body =>
        {
            _ = body.Name("completion_window", "24h");
            var expiry = body.Object("output_expires_after");
            _ = expiry?.Name("anchor", "created_at");
            return (body.RequiredText("input_file_id", 256), body.Name("endpoint", LineRoutes.Endpoints) ?? throw ApiErrors.Missing("endpoint"),
                StoreFields.ReadPairs(body, "metadata"), expiry?.Integer("seconds", 3600, (long)Batch.Retention.TotalSeconds));
        });
        var machine = DoorRequests.MachineOf(context);
        var sender = BatchSender.Of(MeshIdentity.Of(context)!) with
        {
            Machine = machine,
            MachineKey = machine is null ? null : node.Configuration?.FindMachine(machine)?.Key ?? "",
            OwnMachines = OwnMachines.AreDemanded(context.Request),
            SkipsMemory = MemoryHeaders.TurnOff(context.Request),
        };
        return ViewOf(context, await store.CreateAsync(Caller.Of(context), sender, endpoint, file, metadata,
            lifetime is { } seconds ? TimeSpan.FromSeconds(seconds) : Batch.Retention, context.RequestAborted));
    }

    private static async Task<ListView<BatchView>> ListAsync(HttpContext context, BatchStore store, bool all = false)
    {
        if (all)
            Authentication.RequireAdmin(context);
        var (items, hasMore) = await store.ListAsync(all ? null : Caller.Of(context), StoreFields.ReadPage(context.Request), context.RequestAborted);
        return new(items.ConvertAll(batch => ViewOf(context, batch)), hasMore);
    }

    private static async Task<BatchView> GetAsync(HttpContext context, BatchStore store, string id) =>
        ViewOf(context, await store.GetAsync(Caller.Of(context), id, context.RequestAborted));

    private static async Task<BatchView> CancelAsync(HttpContext context, BatchStore store, string id) =>
        ViewOf(context, await store.CancelAsync(Authentication.AdminRefusal(context) is null ? null : Caller.Of(context), id, context.RequestAborted));

    private static BatchView ViewOf(HttpContext context, Batch batch) => new(batch, Caller.Of(context),
        !context.RequestServices.GetRequiredService<IMeshNode>().MaySpeak,
        context.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow().UtcTicks);
}
