using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Machines;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Tree;

namespace Mesh.Governance.Http.Nodes;

internal sealed partial class GovernedNode
{
    private MachineJournal? _journal;

    /// <summary>The size of a committed head whose entries were not all here, and the timestamp of hearing it.</summary>
    private (long Size, long Heard, bool IsSaid) _awaited;

    /// <summary>The entries that it has read; null: it needs none. Governance has the ledger itself, and a joined machine is told nothing of others.</summary>
    private long? EntriesRead => (IsReplica ? _kind == NodeKind.Router && IsGoverned : _kind != NodeKind.Governance && IsWitness) ? _journal!.Tree.Size : null;

    /// <summary>Takes the next entries of the ledger; what they change of the machines is in force when this returns, even if the disk fails.</summary>
    /// <returns>False: they are not the next ones.</returns>
    /// <exception cref="FormatException">The page is malformed.</exception>
    /// <exception cref="NodeRefusedException">It is not shown that they are committed.</exception>
    public bool Read(LedgerPage page)
    {
        if (page.Entries.Count is 0 or > LedgerPage.MostEntries || page.Proof.Count > MerkleProofs.MostHashes || page.Entries.Contains(null) || page.Proof.Contains(null))
            throw new FormatException($"A page must have 1 to {LedgerPage.MostEntries} entries and a proof of at most {MerkleProofs.MostHashes} hashes.");
        var (head, proof) = (SignedCheckpoint.Parse(page.Head), page.Proof.Select(Hash.FromBase64).ToArray());
        Hear(head);
        lock (_configuring)
        {
            var (journal, before) = (_journal!, _journal!.Machines);
            if (page.First != journal.Tree.Size)
                return false;
            var tree = page.Entries.Aggregate(journal.Tree, (read, entry) => read.With(MerkleTree.Leaf(entry)));
            if (!MerkleProofs.IsConsistent(tree.Size, tree.Root, head.Checkpoint.Size, head.Checkpoint.Root, proof))
                throw new NodeRefusedException(403, "unproven", $"These are not the entries {page.First} to {tree.Size - 1} of the committed ledger.");
            var changes = ChangesIn(page);
            WriteJournal(() => journal.Add(tree, changes, isCurrent: tree.Size >= _follower!.Head!.Size));
            if (journal.Machines == before)
                return true;
            lock (_changing)
                _configuration = WithMachines(_configuration!);
        }
        Publish();
        return true;
    }

    /// <summary>Called under <see cref="_configuring"/>. A revocation must not wait for a disk.</summary>
    private void WriteJournal(Action write)
    {
        var isSaid = _journal!.IsUnsaved;
        try
        {
            write();
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            if (!isSaid)
                LogMachinesUnsaved(_files!.Machines, fault.Message);
        }
    }

    private MachineChange[] ChangesIn(LedgerPage page)
    {
        try
        {
            return [.. page.Entries.SelectMany(entry => MachineChange.In(LedgerEntry.Parse(entry)))];
        }
        catch (ActRefusedException fault)
        {
            throw fault.Unknown is { } unknown ? Outdated(new("An entry of the ledger", unknown)) : new NodeRefusedException(422, ActCode.Invalid, fault.Message);
        }
    }

    /// <summary>Until the ledger is read for the first time, the machines that a version of an earlier format lists are all that is known.</summary>
    private MeshConfiguration WithMachines(MeshConfiguration version) => version.With(_journal!.Machines ?? MachineRoster.Of(version.Machines));

    /// <summary>Retries a failed write, and says once when heads come and their entries do not: a revocation may be among them.</summary>
    private void WatchEntries(long committed)
    {
        if (EntriesRead is not { } read)
            return;
        if (_journal!.IsUnsaved)
            lock (_configuring)
                WriteJournal(_journal.Save);
        lock (_changing)
        {
            if (read >= _awaited.Size)
                _awaited = (committed, _clock.GetTimestamp(), false);
            if (_awaited.IsSaid || read >= _awaited.Size || _clock.GetElapsedTime(_awaited.Heard) <= _options.LeaseTime)
                return;
            _awaited.IsSaid = true;
        }
        LogEntriesMissing(read, committed);
    }
}
