using System.Globalization;
using Mesh.Contracts.Requests;
using Mesh.Features.Learning.Storage;
using Mesh.Learning.Lessons;
using Mesh.Platform.Keys;
using Router.Api.Http.Security;

namespace Router.Api.Features.Learning;

/// <summary>The feedback that a request's query names. An unknown parameter is refused: a misspelt one would name more than was meant.</summary>
internal static class FeedbackQuery
{
    private static readonly string[] Known = ["person", "all", "completion_id", "since", "until"];
    private static readonly string[] Times = ["yyyy-MM-dd", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK"];

    public static FeedbackChoice Own(HttpContext context) => FeedbackChoice.Of(Caller.Of(context));

    /// <summary>Whose feedback a request gives: without API keys all are one person.</summary>
    public static string CallerOf(HttpContext context) => Caller.Of(context).Name ?? Lesson.Anybody;

    /// <param name="otherwise">Whose it is where the query names nobody.</param>
    /// <exception cref="ApiException">400 for a wrong parameter; 403 where a user's key names other people.</exception>
    public static FeedbackChoice Read(HttpContext context, string? otherwise)
    {
        var query = context.Request.Query;
        foreach (var (name, values) in query)
            if (!Known.Contains(name) || values is not [{ Length: > 0 and <= 256 }])
                throw ApiErrors.Invalid(Known.Contains(name) ? name : null, $"Invalid query. Expected any of {string.Join(", ", Known)}, each at most once and with a value.");
        var all = (string?)query["all"] switch
        {
            null or "false" => false,
            "true" when !query.ContainsKey("person") => true,
            _ => throw ApiErrors.Invalid("all", "Invalid 'all': expected true or false, and true cannot be combined with 'person'."),
        };
        var person = all ? null : (string?)query["person"] ?? otherwise;
        if (person != CallerOf(context) && (person is null || person != Authentication.KeyName(context)))
            Authentication.RequireAdmin(context);
        return new(person, query["completion_id"], TimeOf(query, "since"), TimeOf(query, "until"))
        {
            Only = person is null || (query.ContainsKey("person") && Authentication.IsAdmin(context)) ? null : Caller.Of(context),
        };
    }

    private static DateTimeOffset? TimeOf(IQueryCollection query, string name) => (string?)query[name] is not { } text ? null
        : DateTimeOffset.TryParseExact(text, Times, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        ? time
        : throw ApiErrors.Invalid(name, $"Invalid '{name}': expected a time such as 2026-05-31 or 2026-05-31T14:00:00Z.");
}
