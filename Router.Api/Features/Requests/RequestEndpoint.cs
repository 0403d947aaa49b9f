using Mesh.Contracts.Records;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary><c>GET /mesh/requests</c>.</summary>
internal static class RequestEndpoint
{
    private const int DefaultLimit = 100, MaxLimit = 1000;

    public static void AddRequests(this IServiceCollection services) => services
        .AddSingleton(provider => new RequestLog(
            Path.Combine(
                GovernanceOptions.DataFolder(provider.GetRequiredService<IConfiguration>()), "requests",
                provider.GetRequiredService<IMeshNode>().Name),
            provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger<RequestLog>>()))
        .AddSingleton<RequestRecorder>().AddSingleton<IAnswerRecorder>(provider => provider.GetRequiredService<RequestRecorder>());

    public static void MapRequests(this IEndpointRouteBuilder app) => app.MapGet("/mesh/requests", ListAsync)
        .WithNumbers("limit", "offset", "after")
        .Describe<RequestList>("Mesh", "Lists recent requests without their text, and the tokens of each day. A user sees only their own.");

    /// <summary>An admin sees all records, and anybody else their own.</summary>
    public static Func<RequestRecord, bool> VisibleTo(HttpContext context) =>
        OnlyOwner(context) is { } owner ? record => record.Owner == owner : _ => true;

    private static string? OnlyOwner(HttpContext context) => Authentication.IsAdmin(context) ? null : Caller.Of(context).Id;

    private static async Task<JsonHttpResult<RequestList>> ListAsync([AsParameters] RequestQuery query, HttpContext context, RequestLog log)
    {
        var limit = RequestQuery.Number("limit", query.Limit, 1, MaxLimit) ?? DefaultLimit;
        var (offset, after) = (ListQuery.Number("offset", query.Offset) ?? 0, RequestQuery.Number("after", query.After, 0, long.MaxValue));
        var since = RequestQuery.Time("since", query.Since) ?? DateTimeOffset.MinValue;
        var until = RequestQuery.Time("until", query.Until) ?? DateTimeOffset.MaxValue;
        if (until < since)
            throw ListQuery.Invalid("until", query.Until!, "a time that is not before 'since'");
        var bySeconds = ListQuery.OneOf("order", query.Order, ["newest", "slowest"]) == "slowest";
        var withBackground = ListQuery.OneOf("background", query.Background, ["true", "false"]) == "true" || query.Id is { Length: > 0 };

        var records = await log.ScanAsync(since, after ?? 0, withBackground, context.RequestAborted);
        var (first, total) = (new PriorityQueue<RequestRecord, (double, long)>(), 0);
        foreach (var record in records.Where(VisibleTo(context)).Where(record => record.At <= until && Matches(record, query)))
        {
            first.Enqueue(record, (bySeconds ? record.Seconds : 0, record.Number));
            if (++total > offset + limit)
                first.Dequeue();
        }
        var page = first.UnorderedItems.OrderByDescending(one => one.Priority).Skip(offset).Select(one => one.Element);
        return TypedResults.Json(new([.. page], total, await DaysAsync(query.Key, context, log)), RecordJson.Default.RequestList);
    }

    private static bool Matches(RequestRecord record, RequestQuery query) =>
        (query.Models is null or [] or [null or ""] || query.Models.Contains(record.Model, StringComparer.OrdinalIgnoreCase))
        && (string.IsNullOrEmpty(query.Key) || record.Key == query.Key)
        && (string.IsNullOrEmpty(query.Id) || RequestLog.IsNamed(record, query.Id))
        && (query.Machine is not { Length: > 0 } machine || record.Replicas.Any(work =>
            work.Machine == machine || work.HostName == machine || work.Stages?.Any(stage => stage.Machine == machine) == true));

    /// <summary>For an admin, a key that was made anew under its name has one row.</summary>
    private static async Task<DayUse[]> DaysAsync(string? key, HttpContext context, RequestLog log)
    {
        var owner = OnlyOwner(context);
        return
        [
            .. from day in await log.ReadDaysAsync(context.RequestAborted)
               where (owner is null || day.Owner == owner) && (string.IsNullOrEmpty(key) || day.Use.Key == key)
               group day.Use by (day.Use.Day, day.Use.Key, day.Use.Door) into same
               select same.First() with
               {
                   Requests = same.Sum(use => use.Requests),
                   PromptTokens = same.Sum(use => use.PromptTokens),
                   CachedTokens = same.Sum(use => use.CachedTokens),
                   CompletionTokens = same.Sum(use => use.CompletionTokens),
               },
        ];
    }
}
