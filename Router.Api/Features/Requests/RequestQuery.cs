using System.ComponentModel;
using System.Globalization;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Http;

namespace Router.Api.Features.Requests;

internal sealed class RequestQuery
{
    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];

    [FromQuery(Name = "limit"), Description("Maximum number of records, 1 to 1000. Default: 100.")]
    public string? Limit { get; set; }

    [FromQuery(Name = "offset"), Description("Records to skip.")]
    public string? Offset { get; set; }

    [FromQuery(Name = "since"), Description("Earliest arrival, in ISO 8601. UTC unless it has an offset.")]
    public string? Since { get; set; }

    [FromQuery(Name = "until"), Description("Latest arrival.")]
    public string? Until { get; set; }

    [FromQuery(Name = "after"), Description("Only records with a higher number.")]
    public string? After { get; set; }

    [FromQuery(Name = "model"), Description("A listed name. May be repeated.")]
    public string[]? Models { get; set; }

    [FromQuery(Name = "key"), Description("The name of an API key, or of a machine with a door. It also filters the days.")]
    public string? Key { get; set; }

    [FromQuery(Name = "machine"), Description("A worker, its computer, a joined machine, or a server's address.")]
    public string? Machine { get; set; }

    [FromQuery(Name = "id"), Description("An answer's id, an x-request-id, or a record's number.")]
    public string? Id { get; set; }

    [FromQuery(Name = "background"), Description("true: also the mesh's own work.")]
    public string? Background { get; set; }

    [FromQuery(Name = "order"), Description("newest (the default: the last to end comes first) or slowest.")]
    public string? Order { get; set; }

    /// <summary>A '+' that was not escaped arrives as a space.</summary>
    public static DateTimeOffset? Time(string name, string? given) => string.IsNullOrEmpty(given) ? null
        : DateTimeOffset.TryParseExact(
            given.Replace(' ', '+'), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            ? at
            : throw ListQuery.Invalid(name, given, "a time such as 2027-01-31T08:00:00Z");

    public static long? Number(string name, string? given, long min, long max) => string.IsNullOrEmpty(given) ? null
        : long.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max ? number
        : throw ListQuery.Invalid(name, given, $"a whole number from {min} to {max}");
}
