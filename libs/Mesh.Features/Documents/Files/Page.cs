using System.Security.Cryptography;
using Mesh.Store;

namespace Mesh.Features.Documents.Files;

/// <summary>A part of a list whose ids are in the order of their making. So a cursor still holds when its row has been deleted.</summary>
public sealed record Page(int Limit, bool IsAscending = false, string? After = null, string? Before = null)
{
    private static long _lastTicks;

    public static string NewId(string prefix, DateTimeOffset now)
    {
        long last, ticks;
        do
            ticks = Math.Max(now.UtcTicks, (last = Volatile.Read(ref _lastTicks)) + 1);
        while (Interlocked.CompareExchange(ref _lastTicks, ticks, last) != last);
        return $"{prefix}{ticks:x15}{RandomNumberGenerator.GetHexString(12, lowercase: true)}";
    }

    /// <param name="query">Gets the rest of a condition, with the order and the limit.</param>
    public (List<T> Items, bool HasMore) Read<T>(string column, Func<FormattableString, List<T>> query)
    {
        var (id, isBackwards) = (Sql.Raw(column), Before is not null && After is null);
        var (low, high) = IsAscending ? (After, Before) : (Before, After);
        var above = low is null ? Sql.Raw("TRUE") : (FormattableString)$"{id} > {low}";
        var below = high is null ? Sql.Raw("TRUE") : (FormattableString)$"{id} < {high}";
        var rows = query($"{above} AND {below} ORDER BY {id} {Sql.Raw(IsAscending != isBackwards ? "ASC" : "DESC")} LIMIT {Limit + 1}");
        return ([.. isBackwards ? rows.Take(Limit).Reverse() : rows.Take(Limit)], rows.Count > Limit);
    }
}
