using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.State;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Verification;
using Mesh.Platform.Status;

namespace Mesh.Hosting.Ledgers;

/// <summary>
/// Goes through a ledger from its first entry: entries, tiles and signatures by <see cref="LedgerVerifier"/>, which names what was done to them, and every decision against the
/// rules, by the code that governs.
/// </summary>
/// <param name="genesis">The trust root; null believes the ledger's own first entry.</param>
public sealed class LedgerAudit(ILedgerSource source, GenesisDocument? genesis)
{
    /// <summary>What a person can read at once.</summary>
    private const int MaxNamed = 10;
    private SignedCheckpoint? _before;
    private string? _broken;
    private NewerFormatException? _newer;

    /// <summary>What the entries amount to.</summary>
    public GovernanceState State { get; private set; } = GovernanceState.Empty;

    public long Lamport { get; private set; }

    /// <summary>Also that the head of the run before, if there was one, is a beginning of this one.</summary>
    /// <param name="progress">How many entries are checked.</param>
    /// <returns>The witnesses who cosigned it.</returns>
    /// <exception cref="ToolException">Something does not hold.</exception>
    /// <exception cref="NewerFormatException">All hashes and signatures hold, and a newer release wrote an entry.</exception>
    public async Task<IReadOnlyList<Cosignature>> RunAsync(SignedCheckpoint head, IProgress<long> progress, CancellationToken cancellationToken)
    {
        if (head.Checkpoint.Size == 0)
            throw ToolException.Unverified("The checkpoint has no entries; a ledger begins with its genesis.");
        (State, Lamport, _broken, _newer) = (GovernanceState.Empty, 0, null, null);
        var log = genesis?.LogKey ?? await FirstLogAsync(head.Checkpoint.Size, cancellationToken);
        // Who must have cosigned it follows from the entries.
        var report = await new LedgerVerifier(source, log, WitnessPolicy.None).VerifyAsync(head, _before is null ? null : [_before], progress, Apply, cancellationToken);
        if (!report.IsGood)
            throw ToolException.Unverified(string.Join('\n', [.. report.Findings.Take(MaxNamed).Select(f => f.Message), .. More(report)]));
        if (_broken is not null)
            throw ToolException.Unverified(_broken);
        if (_newer is not null)
            throw Newer(head, _newer);
        if (State.Log != log.Text)
            throw ToolException.Unverified($"The ledger's first entry names another key than '{log.Name}', which signed the checkpoint.");
        _before = head;
        return Cosigned(head);
    }

    /// <summary>The log's key alone must not make a forgery look newer, so the last witnesses that are known have to have cosigned it.</summary>
    private Exception Newer(SignedCheckpoint head, NewerFormatException newer)
    {
        if (State.Configuration is null && genesis is not null)
            return ToolException.Unverified("Entry 0 does not match the genesis.");
        return State.Configuration?.Witnesses is { } policy && policy.Cosigned(head).Count is var cosigned && cosigned < policy.Quorum
            ? ToolException.Unverified($"The checkpoint is cosigned by {cosigned} of the {policy.Witnesses.Count} witnesses of entry {State.Size - 1}; {policy.Quorum} are needed. "
                + $"This program cannot read entry {State.Size}. Only a newer release can tell whether the witnesses changed after it.")
            : newer;
    }

    private IEnumerable<string> More(VerificationReport report)
    {
        if (genesis is not null && report.Findings.Any(f => f.Kind == FindingKind.Signature))
            yield return "It is forged, or the genesis belongs to another mesh.";
        if (report.Findings.Count - MaxNamed is > 0 and var more)
            yield return $"And {more} {(report.HasMore ? "or more " : "")}others.";
    }

    private async Task<VerifierKey> FirstLogAsync(long size, CancellationToken cancellationToken)
    {
        await foreach (var (_, entry) in source.EntriesAsync(0, size, cancellationToken))
        {
            try
            {
                return VerifierKey.Parse(GovernanceState.Empty.Reduce(entry).Log);
            }
            catch (Exception fault) when (fault is FormatException or ActRefusedException)
            {
                return (fault is ActRefusedException { Unknown: not null } ? LogNamedIn(entry) : null)
                    ?? throw ToolException.Unverified($"Entry 0 ('{entry.Id}') breaks a rule: {fault.Message}");
            }
        }
        throw ToolException.Unverified("There is no first entry.");
    }

    /// <summary>Of a genesis that this release cannot read, so that hashes and the log's signature are checked all the same.</summary>
    private static VerifierKey? LogNamedIn(LedgerEntry entry)
    {
        try
        {
            return VerifierKey.Parse(entry.Body.GetProperty("log").GetString() ?? "");
        }
        catch (Exception fault) when (fault is FormatException or InvalidOperationException or KeyNotFoundException)
        {
            return null;
        }
    }

    /// <summary>The first rule that is broken is kept: what was done to the entries explains it, if something was.</summary>
    private void Apply(long index, LedgerEntry entry)
    {
        if (_broken is not null || _newer is not null)
            return;
        try
        {
            State = State.Reduce(entry);
        }
        catch (ActRefusedException refused) when (refused.Unknown is { } unknown)
        {
            _newer = new($"The ledger's hashes and signatures hold, but its rules were checked only before entry {index} ('{entry.Id}'). That entry", unknown);
            return;
        }
        catch (ActRefusedException refused)
        {
            _broken = $"Entry {index} ('{entry.Id}') breaks a rule: {refused.Message}";
            return;
        }
        if (index == 0 && genesis is not null && (State.Log != genesis.Log || State.Configuration != genesis.Configuration))
            _broken = "Entry 0 does not match the genesis. This ledger belongs to another mesh, "
                + $"'{PlainText.Of(State.Configuration?.Mesh)}', or to one that was initialized again.";
        Lamport = entry.Lamport;
    }

    private IReadOnlyList<Cosignature> Cosigned(SignedCheckpoint head)
    {
        var policy = State.Configuration!.Witnesses;
        var cosigned = policy.Cosigned(head);
        return cosigned.Count >= policy.Quorum ? cosigned
            : throw ToolException.Unverified($"The checkpoint is cosigned by {cosigned.Count} of {policy.Witnesses.Count} witnesses; {policy.Quorum} are needed. It is not committed.");
    }
}
