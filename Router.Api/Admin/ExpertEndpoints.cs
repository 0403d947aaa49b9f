using Mesh.Accounts.Users;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Features.Status;
using Mesh.Hub;
using Mesh.Hub.Names;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Protocols.Ollama;
using Router.Api.Protocols.Reading;

namespace Router.Api.Admin;

/// <summary><c>/mesh/experts</c>: list, register, keep, remove, take offline and back.</summary>
internal static class ExpertEndpoints
{
    private const int MaxAdapters = 16;
    private const int MaxPath = 4096;

    public static void MapExperts(this IEndpointRouteBuilder app)
    {
        const string tag = "Experts";
        var group = app.MapGroup("/mesh/experts");
        group.MapGet("", List).WithNumbers("offset", "limit", "replicas")
            .Describe<ExpertList>(tag, "Lists all experts and their replicas, each with its state and the reason for it.");
        group.MapPost("", RegisterAsync).Accepts<RegisterExpertRequest>("application/json").Produces<ExpertView>(StatusCodes.Status202Accepted)
            .Describe(tag, "Adds an expert and starts loading it.", StatusCodes.Status403Forbidden, StatusCodes.Status422UnprocessableEntity)
            .ForAdmins().RegistersExperts(_ => "mesh propose admit-expert <name> --model <path>");
        group.MapDelete("{id}", RemoveAsync).Describe(tag, "Unloads and removes an expert.", StatusCodes.Status403Forbidden, StatusCodes.Status404NotFound)
            .ForAdmins().RegistersExperts(RemovalOf);
        group.MapPost("{id}/keep", KeepAsync).Produces<ExpertView>()
            .Describe(tag, "Keeps an expert of Mesh__Models after a restart with other models.", StatusCodes.Status403Forbidden, StatusCodes.Status404NotFound)
            .ForAdmins().RegistersExperts(_ => "mesh propose admit-expert <name> --model <path>");
        group.MapPost("{id}/offline", (string id, ExpertDirectory experts, ExpertViews views, CancellationToken ct) => SetOfflineAsync(id, true, experts, views, ct))
            .Produces<ExpertView>().Describe(tag, "Takes an expert offline. It leaves the mixture but stays loaded.", StatusCodes.Status404NotFound).ForAdmins().ChangesTheMesh();
        group.MapPost("{id}/online", (string id, ExpertDirectory experts, ExpertViews views, CancellationToken ct) => SetOfflineAsync(id, false, experts, views, ct))
            .Produces<ExpertView>().Describe(tag, "Brings an expert back online.", StatusCodes.Status404NotFound).ForAdmins().ChangesTheMesh();
        group.MapExamples(tag);
        app.MapGet("/mesh/read-only", async (HttpRequest request) =>
            TypedResults.Text(await ChangeGuard.WhyReadOnlyAsync(request.HttpContext) ?? "")).ExcludeFromDescription();
    }

    private static JsonHttpResult<ExpertList> List([AsParameters] ExpertQuery query, HttpContext context, ExpertDirectory experts, ExpertViews views) =>
        TypedResults.Json(query.Run(experts, views, ModelAccess.Of(context)), MeshJson.Default.ExpertList);

    private static async Task<JsonHttpResult<ExpertView>> RegisterAsync(
        HttpRequest request, ExpertDirectory experts, ExpertViews views, CancellationToken cancellationToken)
    {
        ExpertSpec spec;
        using (var document = await RequestBody.ReadAsync(request, cancellationToken))
            spec = ReadSpec(new(document.RootElement));
        var status = await ReachAsync(() => experts.RegisterAsync(spec, cancellationToken));
        // A server that does not answer yet stays registered, and its state says so.
        return status.State != ExpertState.Refused || status.Server is not null
            ? TypedResults.Json(views.Of(status), MeshJson.Default.ExpertView, statusCode: StatusCodes.Status202Accepted)
            : throw new HttpException(StatusCodes.Status422UnprocessableEntity, $"The expert '{spec.Id}' was refused: {status.Reason}", code: "expert_refused");
    }

    /// <summary>The name of a created model removes that model, and not the expert whose weights it shares.</summary>
    private static async Task<NoContent> RemoveAsync(string id, HttpContext context, ExpertDirectory experts, OllamaCreate created) =>
        await created.RemoveAsync(context, Uri.UnescapeDataString(id))
        || (IdOf(id, experts) is { } expert && await ReachAsync(() => experts.RemoveAsync(expert, context.RequestAborted)))
            ? TypedResults.NoContent()
            : throw Unknown(id);

    private static string RemovalOf(HttpContext context) => (context.Request.RouteValues["id"] as string ?? "") is var name
        && context.RequestServices.GetRequiredService<ExpertDirectory>().FindNamed(Uri.UnescapeDataString(name)) is { } entry
            ? $"mesh propose remove-model {entry.Model.Name}"
            : $"mesh propose remove-expert {(ExpertId.TryParse(name, out var id) ? id.Value : "<name>")}";

    private static Task<JsonHttpResult<ExpertView>> KeepAsync(string id, ExpertDirectory experts, ExpertViews views, CancellationToken cancellationToken) =>
        ChangeAsync(id, experts, views, expert => experts.KeepAsync(expert, cancellationToken));

    private static Task<JsonHttpResult<ExpertView>> SetOfflineAsync(string id, bool offline, ExpertDirectory experts, ExpertViews views, CancellationToken cancellationToken) =>
        ChangeAsync(id, experts, views, expert => experts.SetOfflineAsync(expert, offline, cancellationToken));

    private static async Task<JsonHttpResult<ExpertView>> ChangeAsync(string id, ExpertDirectory experts, ExpertViews views, Func<ExpertId, Task<bool>> change)
    {
        if (IdOf(id, experts) is not { } expert || !await ReachAsync(() => change(expert)))
            throw Unknown(id);
        var status = experts.Find(expert) ?? throw Unknown(id);
        return TypedResults.Json(views.Of(status), MeshJson.Default.ExpertView);
    }

    /// <summary>By its id or by any of its names. The server leaves an escaped slash as it came.</summary>
    public static ExpertId? IdOf(string name, ExpertDirectory experts) => experts.NamedOrServer(name.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase))?.Expert?.Id;

    private static ExpertSpec ReadSpec(in JsonFields body)
    {
        var id = body.RequiredText("id", 64);
        var spec = new ExpertSpec
        {
            Id = ExpertId.TryParse(id, out var expert) ? expert : throw ApiErrors.Invalid("id",
                "Invalid 'id': use 1 to 64 characters from a-z, 0-9, '.', '_', '-', with a letter or digit at both ends."),
            ModelPath = ModelOf(body.RequiredText("model_path", MaxPath)),
            Adapters = [.. (body.Array("adapters", MaxAdapters)?.EnumerateArray() ?? default).Select((element, i) =>
            {
                var adapter = JsonFields.Of(element, $"adapters[{i}]");
                return new AdapterSpec(adapter.RequiredText("path", MaxPath), (float)(adapter.Number("scale", -16, 16) ?? 1));
            })],
            Threads = (int?)body.Integer("threads", 1, 1024),
            GpuLayers = (int)(body.Integer("gpu_layers", -1, 1024) ?? ExpertSpec.FittingLayers),
            ContextLength = (int?)body.Integer("context_length", 16, 1 << 20),
            Description = body.Text("description", 400),
            Examples = ExampleEndpoints.Read(body),
            Replicas = (int)(body.Integer("replicas", 1, ExpertSpec.MaxReplicas) ?? 1),
            Stages = !body.TryGet("split", out var split) ? null
                : SplitSetting.Read(split) ?? throw ApiErrors.Invalid("split", $"Invalid 'split': it must be {SplitSetting.Rule}."),
        };
        if (ServerAddress.FaultOf(spec, isAtRunTime: true) is { } fault)
            throw ApiErrors.Invalid("model_path", $"Invalid 'model_path': {fault}");
        return SplitSetting.ConflictOf(spec) is { } conflict ? throw ApiErrors.Invalid("split", $"Invalid 'split': {conflict}") : spec;
    }

    private static string ModelOf(string given)
    {
        if (string.IsNullOrWhiteSpace(given) || given.Any(char.IsControl))
            throw ApiErrors.Invalid("model_path", "Invalid 'model_path': it is blank or has a control character.");
        try
        {
            var path = ServerAddress.Is(given) ? ServerAddress.Parse(given).ToString() : HubAddress.ToName(given, Environment.GetEnvironmentVariable(HubAddress.EndpointVariable));
            if (ModelName.IsOfHub(path))
                _ = HubName.Parse(path);
            return path;
        }
        catch (Exception fault) when (fault is CatalogException or HubException)
        {
            throw ApiErrors.Invalid("model_path", $"Invalid 'model_path': {fault.Message}");
        }
    }

    public static async Task<T> ReachAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (ExpertUnreachableException e)
        {
            throw ApiErrors.NoExperts(e.Message);
        }
        catch (SpecStoreException e)
        {
            throw ApiErrors.NoStore(e.Message);
        }
    }

    public static ApiException Unknown(string id) =>
        ApiErrors.NotFound($"There is no expert '{(id.Length <= 64 ? id : id[..64])}'. GET /mesh/experts lists them.", "id", "expert_not_found");
}
