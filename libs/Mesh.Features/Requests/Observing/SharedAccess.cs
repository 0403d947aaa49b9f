using System.Text.Json;
using Mesh.Contracts.Observations;
using Mesh.Store;

namespace Mesh.Features.Requests.Observing;

/// <summary>The <see cref="RecentAccess"/> of all routers that run.</summary>
public sealed class SharedAccess(SharedDatabase database, RecentAccess access, TimeProvider time, ILogger<SharedAccess> log)
    : SharedLoop(TimeSpan.FromSeconds(10), time, log)
{
    private const string Topic = "access";

    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    /// <summary>Routers see the same addresses, so a key has the most sources that one of them saw.</summary>
    /// <exception cref="StateStoreException">The database is down.</exception>
    public async Task<(IReadOnlyList<SecurityEvent> Security, IReadOnlyList<KeyUse> Keys)> ReadAsync(CancellationToken cancellationToken)
    {
        var own = Own();
        var all = (await database.ExchangeAsync(Topic, own, Lifetime, cancellationToken)).Append(own)
            .Select(json => JsonSerializer.Deserialize<Note>(json, JsonSerializerOptions.Web)!).ToArray();
        var keys = all.SelectMany(note => note.Keys).GroupBy(use => use.Key, (key, uses) => new KeyUse(
            key, uses.Sum(use => use.Requests), uses.Sum(use => use.Errors), uses.Sum(use => use.RateLimited), uses.Max(use => use.Sources)));
        return (
            [.. all.SelectMany(note => note.Security).OrderByDescending(one => one.At).Take(RouterObservations.MostEvents)],
            [.. keys.OrderBy(use => use.Key, StringComparer.Ordinal)]);
    }

    protected override Task RoundAsync(CancellationToken cancellationToken) => database.PublishAsync(Topic, Own(), Lifetime, cancellationToken);

    private string Own()
    {
        var (security, keys) = access.Read();
        return JsonSerializer.Serialize(new Note(security, keys), JsonSerializerOptions.Web);
    }

    private sealed record Note(IReadOnlyList<SecurityEvent> Security, IReadOnlyList<KeyUse> Keys);
}
