using Governance.Workflows.Ledger;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.State;

namespace Governance.Workflows.Audits;

/// <summary>
/// The only writer of a router fleet's chain of reports and seeds. Replicas hand in their reports, and those that come together
/// share an entry. So the ledger and its state know the fleet, and never a replica.
/// </summary>
internal sealed class FleetAudits(GovernanceLedger ledger, FleetSeeds seeds, IMeshNode node, TimeProvider time) : IDisposable
{
    /// <summary>Replicas report at the same time by their clocks, so this is enough to meet the others.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(2);

    private const int MaxBatches = 256, MaxRemembered = 1024;
    private const long MaxAgeMs = 120_000;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>By fleet, the batches that wait. A fleet is listed while its writer runs.</summary>
    private readonly Dictionary<string, List<ReportBatch>> _waiting = [];

    /// <summary>By the report's hash. Receipts show reports, and one that is sent again must add nothing.</summary>
    private readonly OrderedDictionary<string, (ReportBatch Batch, int Index)> _recent = [];

    private long Now => time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns once the report is committed.</summary>
    /// <exception cref="ActRefusedException">No router fleet signed it just now, or the rules refuse it.</exception>
    public async Task<BatchPlace> RecordAsync(string note, CancellationToken cancellationToken)
    {
        var report = SignedAct.Parse<ReplicaAudits>(note);
        RequireFresh(report, report.Act.Router, report.Act.Created, await ledger.RefreshAsync(cancellationToken));
        var (batch, index) = Add(report);
        return new(await batch.Written.Task.WaitAsync(cancellationToken), index, batch.PathOf(index));
    }

    /// <summary>Writes to the ledger only if that does not commit to today's seed yet.</summary>
    /// <exception cref="ActRefusedException">No router fleet signed it just now.</exception>
    public async Task<FleetSeed> SeedAsync(string note, CancellationToken cancellationToken)
    {
        var request = SignedAct.Parse<SeedRequest>(note);
        var fleet = request.Act.Router;
        RequireFresh(request, fleet, request.Act.Created * 1000, await ledger.RefreshAsync(cancellationToken));
        if (Current(fleet) is null)
            await Hurry(fleet).Written.Task.WaitAsync(cancellationToken);
        return seeds.Of(ledger.State.Audits[fleet], Now);
    }

    public void Dispose() => _stopping.Cancel();

    private AuditReport? Current(string fleet) => ledger.State.Audits.TryGetValue(fleet, out var last) && FleetSeeds.IsCurrent(last, Now) ? last : null;

    private void RequireFresh<T>(SignedAct<T> signed, string fleet, long created, GovernanceState state) where T : IAct<T>
    {
        if (!signed.Of(state.Configuration!).IsSignedByRouterFleet(fleet, state.Configuration!))
            throw new ActRefusedException(ActCode.WrongSignature, $"This {T.Kind} is not signed by a router fleet '{fleet}' of this mesh.");
        if (Math.Abs(Now - created) > MaxAgeMs)
            throw new ActRefusedException(ActCode.Late, $"The time of this {T.Kind} is more than {MaxAgeMs / 1000} s off. Check the replica's clock.");
    }

    private (ReportBatch Batch, int Index) Add(SignedAct<ReplicaAudits> report)
    {
        lock (_gate)
        {
            if (_recent.TryGetValue(report.Hash, out var place) && !place.Batch.Written.Task.IsFaulted)
                return place;
            var fleet = report.Act.Router;
            if (_waiting.GetValueOrDefault(fleet) is [.., var last] && last.TryAdd(report) is { } index)
                place = (last, index);
            else
                place = (Begin(fleet, report), 0);
            if (report.Act.Urgent)
                place.Batch.Due.TrySetResult();
            _recent[report.Hash] = place;
            if (_recent.Count > MaxRemembered)
                _recent.RemoveAt(0);
            return place;
        }
    }

    /// <summary>A batch that is written at once, also if it stays empty.</summary>
    private ReportBatch Hurry(string fleet)
    {
        lock (_gate)
        {
            var batch = _waiting.GetValueOrDefault(fleet) is [var first, ..] ? first : Begin(fleet, null);
            batch.Due.TrySetResult();
            return batch;
        }
    }

    /// <summary>To be called under the lock.</summary>
    private ReportBatch Begin(string fleet, SignedAct<ReplicaAudits>? first)
    {
        var isWriting = _waiting.TryGetValue(fleet, out var batches);
        batches ??= _waiting[fleet] = [];
        if (batches.Count == MaxBatches)
            throw new LedgerAwayException($"Too many reports of the fleet '{fleet}' are waiting for the ledger.");
        batches.LastOrDefault()?.Due.TrySetResult();
        var batch = new ReportBatch();
        if (first is not null)
            batch.TryAdd(first);
        batches.Add(batch);
        _ = Task.Delay(Linger, time, _stopping.Token).ContinueWith(_ => batch.Due.TrySetResult(), TaskScheduler.Default);
        if (!isWriting)
            _ = Task.Run(() => WriteAllAsync(fleet, batch));
        return batch;
    }

    private async Task WriteAllAsync(string fleet, ReportBatch? batch)
    {
        while (batch is not null)
        {
            await batch.Due.Task;
            lock (_gate)
                _waiting[fleet].RemoveAt(0);
            try
            {
                batch.Written.SetResult(await WriteAsync(fleet, batch, _stopping.Token));
            }
            catch (Exception fault)
            {
                // Each replica hears of it, and reports again.
                batch.Written.SetException(fault);
            }
            lock (_gate)
                if ((batch = _waiting[fleet].FirstOrDefault()) is null)
                    _waiting.Remove(fleet);
        }
    }

    /// <returns>The id of the entry.</returns>
    private async Task<string> WriteAsync(string fleet, ReportBatch batch, CancellationToken cancellationToken)
    {
        // Replicas that start together all find the seed missing.
        if (batch.Count == 0 && Current(fleet) is { } current)
            return EntryIds.Audits(current);
        var state = ledger.State;
        var last = state.Audits.GetValueOrDefault(fleet);
        var created = Math.Max(Now, (last?.Created ?? 0) + 1);
        var (draw, seed) = seeds.Next(fleet, last, created);
        var act = new AuditReport(state.Configuration!.Mesh, fleet, created, batch.Count, batch.Root.Hex, draw, batch.Findings, seed, node.Name);
        var note = node.Sign(SignedAct.TextOf(act)) ?? throw new LedgerAwayException("Governance has no genesis yet.");
        var (id, body) = (EntryIds.Audits(act), new AuditsBody(note.ToString(), batch.Evidence));
        return (await ledger.AppendAsync(EntryTypes.Audits, id, body, GovernanceJson.Default.AuditsBody, cancellationToken)).IsNew
            ? id
            : throw new ActRefusedException(ActCode.Conflict, $"Another governance process has reported for the fleet '{fleet}' at the same time.");
    }
}
