using Mesh.Governance.Acts;
using Mesh.Governance.State;

namespace Mesh.Features.Audits;

/// <summary>What a router has to tell the ledger of its seeds, by what the ledger holds of them. One caller at a time.</summary>
public sealed class SeedTurns(AuditStore store)
{
    /// <summary>The commitment to the seed that was taken for a report which the ledger has not confirmed yet.</summary>
    private string? _offered;

    /// <summary>The seed fields of the next report about answers, or the report about seeds that has to come before it.</summary>
    /// <param name="known">Null: the ledger holds nothing of this router, or does not say.</param>
    public (string Draw, string? Seed, SeedReport? First) Next(RouterSeeds? known, DateTimeOffset now)
    {
        // The ledger may have taken a report whose answer never came.
        if (known?.Commitment is { } told)
            store.OnTold(told);
        if (known is not null && known.Commitment != store.Draw.Commitment)
            return (known.Draw, null, new(known.Commitment is null ? SeedEvent.Next : SeedEvent.Lost, _offered ??= store.Renew(now)));
        _offered = null;
        var (draw, seed) = store.Turn(now);
        return known is null || known.Draw == known.Commitment ? (draw, seed, null) : (known.Draw, null, seed is null ? null : new(SeedEvent.Revealed, seed));
    }
}
