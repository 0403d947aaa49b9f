using System.Globalization;

namespace Mesh.Features.Requests.Storage;

/// <summary>A record must meet all conditions. Null is no condition, and neither is an empty name.</summary>
/// <param name="Since">The earliest arrival, and <paramref name="Until"/> the latest.</param>
/// <param name="After">Only records with a higher number.</param>
/// <param name="Id">The answer's id, the <c>x-request-id</c>, or the number in digits.</param>
public sealed record RequestFilter(
    DateTimeOffset? Since = null, DateTimeOffset? Until = null, long? After = null, bool WithBackground = true,
    string? Owner = null, string? Key = null, string[]? Models = null, string? Machine = null, string? Id = null)
{
    /// <summary>PostgreSQL refuses a row that is too long for its index.</summary>
    private const int MaxModel = 512;

    public FormattableString Where => Conditions().Aggregate((all, next) => $"{all} AND ({next})");

    public static string ColumnOf(string model) => model[..Math.Min(model.Length, MaxModel)].ToUpperInvariant();

    private IEnumerable<FormattableString> Conditions()
    {
        yield return $"TRUE";
        if (Since is { } since)
            yield return $"arrived >= {since.UtcTicks}";
        if (Until is { } until)
            yield return $"arrived <= {until.UtcTicks}";
        if (After is not null)
            yield return $"number > {After}";
        if (!WithBackground)
            yield return $"background = {false}";
        if (Owner is not null)
            yield return $"owner = {Owner}";
        if (Key is { Length: > 0 })
            yield return $"key_name = {Key}";
        if (Models is not (null or [] or [null or ""]))
            yield return $"model IN ({Models.Select(model => model is null ? null : ColumnOf(model))})";
        if (Machine is { Length: > 0 })
            yield return $"number IN (SELECT number FROM request_machines WHERE machine = {Machine})";
        var number = long.TryParse(Id, NumberStyles.None, CultureInfo.InvariantCulture, out var digits) ? digits : 0;
        if (Id is { Length: > 0 })
            yield return $"id = {Id} OR request_id = {Id} OR number = {number}";
    }
}
