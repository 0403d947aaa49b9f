using Mesh.Contracts.Records;
using Mesh.Features;
using Mesh.Features.Requests;
using Mesh.Features.Requests.Running;
using Mesh.Features.Requests.Storage;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Keys;
using Mesh.Store;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary><c>GET /mesh/requests</c>.</summary>
internal static class RequestEndpoint
{
    private const int DefaultLimit = 100, MaxLimit = 1000;

    public static void AddRequests(this IServiceCollection services)
    {
        services.AddSingleton<RequestStore>().AddHostedService(provider => provider.GetRequiredService<RequestStore>());
        services.AddSingleton<IUserData>(provider => provider.GetRequiredService<RequestStore>());
        services.AddSingleton<UserRequests>();
        services.AddSingleton<RequestLog>().AddSingleton<RunningRequests>().AddSingleton<RequestRecorder>();
    }

    /// <summary>For a machine's local router. Its door brings these records to the home.</summary>
    public static void AddAloneRecords(this IServiceCollection services) => services
        .AddSingleton(provider => new AloneOutbox(provider.GetRequiredService<RequestStore>(), FolderOf(provider)))
        .AddSingleton<IAloneRecords>(provider => provider.GetRequiredService<AloneOutbox>());

    public static void MapRequests(this IEndpointRouteBuilder app) => app.MapGet("/mesh/requests", ListAsync)
        .WithNumbers("limit", "offset", "after")
        .Describe<RequestList>("Mesh", "Lists recent requests without their text, and the tokens of each day. A user sees only their own.");

    /// <summary>An admin sees all records, and anybody else their own.</summary>
    public static Func<RequestRecord, bool> VisibleTo(HttpContext context) =>
        OnlyOwner(context) is { } owner ? record => record.Owner == owner : _ => true;

    private static string FolderOf(IServiceProvider provider) => Path.Combine(
        GovernanceOptions.DataFolder(provider.GetRequiredService<IConfiguration>()), "requests", provider.GetRequiredService<IMeshNode>().Name);

    public static string? OnlyOwner(HttpContext context) => Authentication.IsAdmin(context) ? null : Caller.Of(context).Id;

    private static async Task<JsonHttpResult<RequestList>> ListAsync([AsParameters] RequestQuery query, HttpContext context, RequestLog log)
    {
        var limit = RequestQuery.Number("limit", query.Limit, 1, MaxLimit) ?? DefaultLimit;
        var (offset, after) = (ListQuery.Number("offset", query.Offset) ?? 0, RequestQuery.Number("after", query.After, 0, long.MaxValue));
        var since = RequestQuery.Time("since", query.Since);
        var until = RequestQuery.Time("until", query.Until);
        if (until < since)
            throw ListQuery.Invalid("until", query.Until!, "a time that is not before 'since'");
        var order = ListQuery.OneOf("order", query.Order, ["newest", "slowest"]) == "slowest" ? RequestOrder.Slowest : RequestOrder.Newest;
        var withBackground = ListQuery.OneOf("background", query.Background, ["true", "false"]) == "true" || query.Id is { Length: > 0 };

        var filter = new RequestFilter(since, until, after, withBackground, OnlyOwner(context), query.Key, query.Models, query.Machine, query.Id);
        return TypedResults.Json(await log.ListAsync(filter, order, limit, offset, context.RequestAborted), RecordJson.Default.RequestList);
    }
}
