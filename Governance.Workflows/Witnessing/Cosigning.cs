using System.Collections.Concurrent;
using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Governance.Workflows.Telemetry;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Witnesses;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Witnessing;

/// <param name="Size">What it cosigned last, as far as is known.</param>
/// <param name="Seen">Unix seconds of its last cosignature; 0: none yet.</param>
public sealed record WitnessView(string Name, long Size, long Seen);

/// <summary>Has the newest head cosigned, at every append and every third of the lease unless the mesh sleeps: so entries are committed and leases renewed.</summary>
internal sealed partial class Cosigning(
    GovernanceLedger ledger, MeshNodes nodes, NewsDelivery news, MeshSleep sleep, ILedgerStore store, GovernanceMeter meter, IOptions<GovernanceOptions> governance,
    TimeProvider time, ILogger<Cosigning> log)
    : BackgroundService
{
    private const int LeaseParts = 3;

    /// <summary>What the others get at least, once a majority has cosigned.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(100);

    /// <summary>Nodes get their leases from memory. So the store needs the same head with newer cosignatures only now and then, and an idle mesh leaves it alone.</summary>
    private static readonly TimeSpan RenewInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, WitnessView> _witnesses = [];

    /// <summary>Who signed more than the store has, or another history, and how much.</summary>
    private readonly ConcurrentDictionary<string, long> _ahead = [];
    private readonly HashSet<string> _told = [];
    private bool _hasQuorum = true;
    private long? _renewed;

    /// <summary>The newest head that a majority cosigned.</summary>
    public SignedCheckpoint? Committed { get; private set; }

    public IReadOnlyCollection<WitnessView> Witnesses => [.. _witnesses.Values.OrderBy(w => w.Name, StringComparer.Ordinal)];

    public int QuorumOfNow => ledger.View.WitnessesAfter(ledger.Committed).Policy.Quorum;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await ledger.Opened.WaitAsync(stoppingToken);
        while (true)
        {
            try
            {
                await RoundAsync(stoppingToken);
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                LogRoundFailed(fault.Message);
            }
            news.HandOut(Committed, stoppingToken);
            using var next = new CancellationTokenSource(governance.Value.LeaseTime / LeaseParts, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(next.Token, stoppingToken);
            try
            {
                await ledger.Appended.WaitAsync(either.Token);
            }
            catch (OperationCanceledException) when (!stoppingToken.IsCancellationRequested)
            {
                // A third of the lease has passed.
                await SleepAsync(stoppingToken);
            }
        }
    }

    private async Task SleepAsync(CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        // If the store is away, the mesh stays awake, and others report that.
        await sleep.SleepAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        // A request waits for the next round, so the time of a sleep must not make a write due.
        _renewed += time.GetTimestamp() - began;
    }

    private async Task RoundAsync(CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        var committed = new CommittedHead(store, VerifierKey.Parse(ledger.State.Log));
        if (Committed is null && await committed.ReadAsync(cancellationToken) is { } kept)
        {
            Committed = kept;
            ledger.OnCommitted(kept.Checkpoint.Size);
        }
        var head = ledger.Log.SignHead();
        var (_, witnesses, policy, _) = ledger.View.WitnessesAfter(ledger.Committed);
        var cosigned = await CosignAsync(head, witnesses, policy, cancellationToken);
        var isQuorum = policy.IsMet(cosigned);
        foreach (var change in ledger.View.ChangesFrom(ledger.Committed).TakeWhile(c => isQuorum && c.Index < head.Checkpoint.Size))
        {
            // Each of several changes is committed by those whom the one before made witnesses.
            var before = ledger.View.WitnessesAfter(change.Index);
            var byThem = before.Policy.IsMet(cosigned) ? cosigned : await CosignAsync(head, before.Nodes, before.Policy, cancellationToken);
            if (isQuorum = before.Policy.IsMet(byThem))
                await committed.KeepChangeAsync(change.Index, byThem, cancellationToken);
        }
        meter.OnRound(time.GetElapsedTime(started), isQuorum);
        meter.OnCosigned(policy.Cosigned(cosigned).Count, witnesses.Count);
        Explain(head.Checkpoint.Size, witnesses, policy);
        if (isQuorum != _hasQuorum)
            LogQuorum(_hasQuorum = isQuorum, policy.Cosigned(cosigned).Count, policy.Quorum, witnesses.Count);
        if (isQuorum)
        {
            if (IsStored(cosigned))
                Committed = cosigned;
            else
                (Committed, _renewed) = (await committed.AdvanceAsync(cosigned, policy, cancellationToken), started);
            ledger.OnCommitted(Committed.Checkpoint.Size);
        }
    }

    /// <summary>Whether the store got this head lately, with the same signers.</summary>
    private bool IsStored(SignedCheckpoint head) =>
        _renewed is { } renewed && time.GetElapsedTime(renewed) < RenewInterval && Committed?.Checkpoint == head.Checkpoint
        && Committed.Note.Signatures.Select(s => s.Name).ToHashSet().SetEquals(head.Note.Signatures.Select(s => s.Name));

    /// <summary>Says once, in the log and to whoever asks, that the store is not the one that the witnesses know.</summary>
    private void Explain(long size, IReadOnlyList<MeshNode> witnesses, WitnessPolicy policy)
    {
        var ahead = witnesses.Where(w => _ahead.ContainsKey(w.Name)).ToDictionary(w => w.Name, w => _ahead[w.Name]);
        if (witnesses.Count - ahead.Count >= policy.Quorum)
        {
            ledger.Fault = null;
            foreach (var (name, signed) in ahead.Where(w => _told.Add(w.Key)))
                LogAhead(name, signed);
            return;
        }
        var most = ahead.Values.Max();
        var fault = $"The ledger in the store has {size} entries, but its witnesses have signed {most}{(most <= size ? " others" : "")}: "
            + "an older backup was restored, or another store is in use. "
            + "Restore the newer store. If it is lost, stop the mesh and run `mesh ledger recover` on each machine.";
        if (ledger.Fault is null)
            LogOtherStore(fault);
        ledger.Fault = fault;
    }

    /// <summary>Asks every witness. A majority commits, and one that stands still does not hold it up; the others get as long again as it took, for a receipt tells more with their cosignatures.</summary>
    private async Task<SignedCheckpoint> CosignAsync(SignedCheckpoint head, IReadOnlyList<MeshNode> witnesses, WitnessPolicy policy, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var grace = time.CreateTimer(static source => ((CancellationTokenSource)source!).Cancel(), enough, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        var (cosigned, isMet) = (head, false);
        await foreach (var asked in Task.WhenEach(witnesses.Select(w => AskAsync(w, head, enough.Token))))
        {
            await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            // One more would make the note unreadable, and so many are always enough.
            if (cosigned.Note.Signatures.Count == SignedNote.MostSignatures)
                continue;
            // Once it is enough, nothing that becomes of the others matters.
            if ((isMet && !asked.IsCompletedSuccessfully) || await asked is not { } signature)
                continue;
            cosigned = cosigned.With(signature);
            if (isMet || !policy.IsMet(cosigned))
                continue;
            isMet = true;
            var took = time.GetElapsedTime(started);
            grace.Change(took > Grace ? took : Grace, Timeout.InfiniteTimeSpan);
        }
        return cosigned;
    }

    private async Task<NoteSignature?> AskAsync(MeshNode witness, SignedCheckpoint head, CancellationToken cancellationToken)
    {
        var size = head.Checkpoint.Size;
        var old = Math.Min(_witnesses.GetValueOrDefault(witness.Name)?.Size ?? 0, size);
        // The second try is with the size that the witness named.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var proof = old == 0 || old == size ? [] : await ledger.Log.ProveConsistencyAsync(old, size, cancellationToken);
            if (await nodes.AddCheckpointAsync(witness.Name, new(old, proof, head), cancellationToken) is not { } answer)
                return null;
            if (answer is { Status: WitnessStatus.Cosigned, Cosignature: { } signature } && Cosignature.Verify(signature, witness.Verifier, head.Checkpoint) is { } valid)
            {
                _witnesses[witness.Name] = new(witness.Name, size, valid.Time);
                _ahead.TryRemove(witness.Name, out _);
                return signature;
            }
            if (answer.Status != WitnessStatus.Conflict || answer.Size > size || answer.Size == old)
            {
                // Another process may have appended what this one has not read yet.
                if (answer.Status is WitnessStatus.Conflict or WitnessStatus.Inconsistent && (answer.Size <= size || (await ledger.RefreshAsync(cancellationToken)).Size < answer.Size))
                    _ahead[witness.Name] = answer.Size;
                else
                    LogRefused(witness.Name, answer.Status, answer.Size);
                return null;
            }
            old = answer.Size;
        }
        return null;
    }

    [LoggerMessage(LogLevel.Information, "Quorum: {HasQuorum}; {Cosigned} of {Quorum} needed cosignatures, of {Witnesses} witnesses.")]
    private partial void LogQuorum(bool hasQuorum, int cosigned, int quorum, int witnesses);

    [LoggerMessage(LogLevel.Error, "{Fault}")]
    private partial void LogOtherStore(string fault);

    [LoggerMessage(LogLevel.Warning,
        "Witness {Witness} has signed {Size} entries that are not in the store, and has stopped cosigning. Stop it and run `mesh ledger recover` on its machine.")]
    private partial void LogAhead(string witness, long size);

    [LoggerMessage(LogLevel.Warning, "Witness {Witness} did not cosign ({Status}); it has {Size} entries.")]
    private partial void LogRefused(string witness, WitnessStatus status, long size);

    [LoggerMessage(LogLevel.Warning, "A round of cosigning failed; retrying: {Fault}")]
    private partial void LogRoundFailed(string fault);
}
