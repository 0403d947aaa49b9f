using System.ComponentModel;
using System.Globalization;
using Mesh.Accounts.Usage;
using Mesh.Accounts.Usage.Storage;
using Mesh.Platform.Keys;
using Mesh.Store;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Usage;

/// <summary><c>GET /mesh/usage</c>, and the services that count.</summary>
internal static class UsageEndpoint
{
    private const int DefaultDays = 30;
    private const string Csv = "text/csv";

    public static void AddUsage(this IServiceCollection services)
    {
        services.AddSingleton<Budgets>().AddHostedService(provider => provider.GetRequiredService<Budgets>());
        services.AddSingleton<IUserData, UsageData>();
    }

    public static void MapUsage(this IEndpointRouteBuilder app) => app.MapGet("/mesh/usage", ReadAsync).WithNumbers("days")
        .Produces<UsageReport>(StatusCodes.Status200OK, "application/json", Csv)
        .Describe("Mesh", "Lists requests and tokens for each day, key and model, as JSON or CSV. A user sees only their own.");

    private static async Task<IResult> ReadAsync([AsParameters] Query query, HttpContext context, Budgets budgets, Database database, TimeProvider time)
    {
        var to = Day("to", query.To) ?? DateOnly.FromDateTime(time.GetUtcNow().UtcDateTime);
        var days = ListQuery.Number("days", query.Days);
        if (days is 0 || (days is not null && !string.IsNullOrEmpty(query.From)))
            throw ListQuery.Invalid("days", query.Days!, "1 or more, and no 'from' beside it");
        var from = Day("from", query.From) ?? DateOnly.FromDayNumber(Math.Max(0, to.DayNumber + 1 - (days ?? DefaultDays)));
        if (from > to)
            throw ListQuery.Invalid("from", query.From!, $"a day that is not after {to:O}");
        var format = ListQuery.OneOf("format", query.Format, ["json", "csv"]);
        var filter = new UsageFilter(from, to, Authentication.IsAdmin(context) ? null : Caller.Of(context).Id, Given(query.Key), Given(query.Model));

        await budgets.FlushAsync(context.RequestAborted);
        var rows = await database.SearchAsync(sql => new UsageTable(sql).Read(filter), context.RequestAborted);
        context.Response.Headers.CacheControl = "no-store";
        if (format == "json" || (format is null && context.Request.GetTypedHeaders().Accept.All(type => type.MediaType != Csv)))
            return Results.Json(new UsageReport(from, to, rows));
        context.Response.Headers.ContentDisposition = $"attachment; filename=usage-{from:O}-{to:O}.csv";
        return Results.Text(UsageCsv.Of(rows), $"{Csv}; charset=utf-8");
    }

    private static string? Given(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private static DateOnly? Day(string name, string? given) => string.IsNullOrEmpty(given) ? null
        : DateOnly.TryParseExact(given, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var day) ? day
        : throw ListQuery.Invalid(name, given, "a day such as 2030-12-31");

    internal sealed class Query
    {
        [FromQuery(Name = "from"), Description("The first day in UTC, such as 2030-12-01.")]
        public string? From { get; set; }

        [FromQuery(Name = "to"), Description("The last day in UTC. Default: today.")]
        public string? To { get; set; }

        [FromQuery(Name = "days"), Description("How many days, in place of `from`. Default: 30.")]
        public string? Days { get; set; }

        [FromQuery(Name = "key"), Description("Only the keys of this name.")]
        public string? Key { get; set; }

        [FromQuery(Name = "model"), Description("Only the model of this listed name.")]
        public string? Model { get; set; }

        [FromQuery(Name = "format"), Description("`json` or `csv`. Default: `csv` if the Accept header names text/csv.")]
        public string? Format { get; set; }
    }
}
