using System.Text.Json;
using Mesh.Store;

namespace Mesh.Accounts.Limits;

/// <summary>
/// Makes limits hold for all routers together. No request waits for the exchange, so each router misses what the others admitted
/// in the last two intervals. While the database is down, a router has only its own counts.
/// </summary>
public sealed class SharedCounts(SharedDatabase database, TimeProvider time, ILogger<SharedCounts> log)
    : SharedLoop(TimeSpan.FromMilliseconds(500), time, log)
{
    /// <summary>What a router admitted still counts after it has gone.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    public MinuteCounts Requests { get; } = new(time);

    /// <summary>Apart, so that callers without a key cannot push out the counts of those with one.</summary>
    public MinuteCounts WrongKeys { get; } = new(time);

    protected override bool FlushesAtStop => true;

    protected override async Task RoundAsync(CancellationToken cancellationToken)
    {
        Note[] others = [];
        try
        {
            var own = JsonSerializer.Serialize(new Note(Requests.ToNote(), WrongKeys.ToNote()), JsonSerializerOptions.Web);
            var notes = await database.ExchangeAsync("limits", own, Lifetime, cancellationToken);
            others = [.. notes.Select(json => JsonSerializer.Deserialize<Note>(json, JsonSerializerOptions.Web)!)];
        }
        finally
        {
            Requests.SetOthers(others.Select(note => note.Requests));
            WrongKeys.SetOthers(others.Select(note => note.WrongKeys));
        }
    }

    private sealed record Note(CountsNote Requests, CountsNote WrongKeys);
}
