using System.Collections.Concurrent;
using Governance.Workflows.Halting;
using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;

namespace Governance.Workflows.Witnessing;

/// <summary>
/// Hands the committed head to every node; gateways hand it on to their machines. What one missed (a halt, a resume, a version of the configuration)
/// comes to it, and what governance missed comes from it. Orders go round also while the store or the quorum is away.
/// </summary>
internal sealed partial class NewsDelivery(
    GovernanceLedger ledger, MeshNodes nodes, Gateways gateways, IMeshNode node, ILedgerStore store, TimeProvider time,
    ILogger<NewsDelivery> log)
{
    private readonly ConcurrentDictionary<string, CoalescingRunner> _handingOut = [];
    private readonly MachineDelivery _machines = new(time);

    /// <summary>What was last logged about each node that is not up to date, so that it is not logged in every round.</summary>
    private readonly ConcurrentDictionary<string, string> _warned = [];

    /// <summary>The last round in which each node was idle and up to date.</summary>
    private readonly ConcurrentDictionary<string, long> _idle = [];
    private volatile SignedCheckpoint? _committed;
    private long _version, _round;

    /// <summary>Whether the node has answered the newest round: it lacks nothing, and would sleep.</summary>
    public bool IsIdle(string name) => _idle.TryGetValue(name, out var round) && round == Interlocked.Read(ref _round);

    /// <summary>Brings machines that have just dialled a gateway up to date, now and not in the next round.</summary>
    public void Greet(IEnumerable<string> machines) => _machines.Send(machines, TellMachineAsync);

    /// <summary>Every node is told of the newest head, and none is waited for: one that is slow hears of it when it has answered what it was told before.</summary>
    public void HandOut(SignedCheckpoint? committed, CancellationToken cancellationToken)
    {
        _committed = committed;
        Interlocked.Increment(ref _round);
        foreach (var node in ledger.View.WitnessesAfter(ledger.Committed).Nodes.UnionBy(ledger.State.Configuration!.Nodes, n => n.Name))
            HandOut(node, cancellationToken);
        // A machine hears from here only when there is a new version, or when it did not take the last one.
        var version = ledger.View.Versions.LastOrDefault(v => v.Index < committed?.Checkpoint.Size).Version;
        Greet(_machines.TakeFailed().Concat(Interlocked.Exchange(ref _version, version) == version ? [] : gateways.Machines));
    }

    private void HandOut(MeshNode to, CancellationToken cancellationToken) => _ = _handingOut.GetOrAdd(to.Name, _ => new()).RunAsync(() => HandOutAsync(to, cancellationToken));

    /// <summary>It is told what nodes are told, and asked to cosign nothing.</summary>
    /// <returns>False: it is to be tried again.</returns>
    private async Task<bool> TellMachineAsync(string name)
    {
        if (ledger.State.Configuration!.FindMachine(name) is { } machine && gateways.Of(name) is not [])
            return await HandOutAsync(new(name, machine.Verifier.As(KeyKind.Cosignature).Text, NodeKind.Worker), CancellationToken.None);
        _warned.TryRemove(name, out _);
        return true;
    }

    private async Task<bool> HandOutAsync(MeshNode to, CancellationToken cancellationToken)
    {
        try
        {
            return await TellAsync(to, Interlocked.Read(ref _round), _committed, cancellationToken);
        }
        catch (Exception fault)
        {
            if (!cancellationToken.IsCancellationRequested)
                LogNotHandedOut(to.Name, fault.Message);
            return false;
        }
    }

    /// <returns>Whether it has the newest version now.</returns>
    private async Task<bool> TellAsync(MeshNode to, long round, SignedCheckpoint? head, CancellationToken cancellationToken)
    {
        var state = ledger.State;
        var versions = ledger.View.Versions.Where(v => v.Index < head?.Checkpoint.Size).ToArray();
        var acts = node.Acts;
        var news = new HeadNews(head?.ToString(), [.. acts.Halts.Union(state.Halts.Values.Select(h => h.Note))], acts.Resumes, versions is [.., var last] ? last.Version : 1);
        // Who does not know the newest witnesses refuses the head, and is given the versions that made them.
        if (await nodes.TellAsync(to.Name, news, cancellationToken) is not { } status && (status = await nodes.StatusAsync(to.Name, cancellationToken)) is null)
            return false;
        if (!status.Halts.ToHashSet().SetEquals(node.Halts))
            await LearnAsync(to, cancellationToken);
        if (head is null)
            return false;
        if (status.Idle && status.Configuration == news.Configuration && !(status.Entries < head.Checkpoint.Size) && nodes.Known.Any(n => n.Name == to.Name))
            _idle[to.Name] = round;
        // One after the other: each version is verified by the witnesses of the one before. So those that changed witnesses are needed, and the newest.
        var changes = ledger.View.Witnesses.Where(w => w.Index > 0 && w.Index < head.Checkpoint.Size).Select(w => (w.Version, w.Index));
        // A witness hands them on to replicas, so it also gets those that it has not kept.
        var has = Math.Max(1, Math.Min(status.Configuration, status.Proves ?? long.MaxValue));
        foreach (var (version, index) in changes.Union(versions.TakeLast(1).Select(v => (v.Version, v.Index))).Where(c => c.Version > has))
        {
            var entry = await ledger.Log.ReadEntryAsync(index, cancellationToken) ?? throw new LedgerAwayException($"The entry {index} is missing.");
            var proof = await ledger.Log.ProveAsync(index, await HeadForAsync(index, head, cancellationToken), cancellationToken);
            if (!await nodes.ConfigureAsync(to.Name, ConfigurationReceipt.Of(entry, proof), cancellationToken))
            {
                if (IsNewFault(to, $"version {version}"))
                    LogNotConfigured(to.Name, version);
                return false;
            }
        }
        // Whatever a joined machine says of itself, it gets no entries: they name other machines.
        var readsEntries = nodes.Known.Any(n => n.Name == to.Name && n.Kind != NodeKind.Governance);
        // A later round has asked for another turn, which brings its head and halts and then goes on with the entries.
        if (readsEntries && status.Entries is { } read && !await EntryDelivery.SendAsync(
            ledger, read, head, page => nodes.GiveAsync(to.Name, page, cancellationToken), () => Interlocked.Read(ref _round) != round, cancellationToken))
        {
            if (IsNewFault(to, $"entry {read}"))
                LogNotRead(to.Name, read);
        }
        else
            _warned.TryRemove(to.Name, out _);
        return true;
    }

    private bool IsNewFault(MeshNode of, string fault)
    {
        var isNew = _warned.GetValueOrDefault(of.Name) != fault;
        _warned[of.Name] = fault;
        return isNew;
    }

    /// <summary>The head that the witnesses of the version before cosigned: the newest one, or the one that committed the change of witnesses which came next.</summary>
    private async Task<SignedCheckpoint> HeadForAsync(long index, SignedCheckpoint newest, CancellationToken cancellationToken) =>
        ledger.View.ChangesFrom(index).FirstOrDefault() is { } change
        && await new CommittedHead(store, VerifierKey.Parse(ledger.State.Log)).ReadChangeAsync(change.Index, cancellationToken) is { } kept
            ? kept : newest;

    /// <summary>
    /// Orders that a node was given while governance was away: this one verifies them like any, and what it takes <see cref="HaltCatchUp"/> writes to the ledger.
    /// </summary>
    private async Task LearnAsync(MeshNode from, CancellationToken cancellationToken)
    {
        if (await nodes.ActsAsync(from.Name, cancellationToken) is not { } theirs)
            return;
        foreach (var halt in theirs.Halts)
            await TakeAsync(node.HaltAsync, halt);
        foreach (var resume in theirs.Resumes)
            await TakeAsync(node.ResumeAsync, resume);

        async Task TakeAsync(Func<string, CancellationToken, Task<Acknowledgement>> act, string note)
        {
            try
            {
                await act(note, cancellationToken);
            }
            catch (NodeRefusedException refused)
            {
                LogNotLearned(from.Name, refused.Message);
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "Node {Node} did not accept version {Version} of the configuration; retrying.")]
    private partial void LogNotConfigured(string node, long version);

    [LoggerMessage(LogLevel.Warning, "Node {Node} did not accept the ledger's entries from {First} on, so it may accept revoked machines; retrying.")]
    private partial void LogNotRead(string node, long first);

    [LoggerMessage(LogLevel.Warning, "Failed to send the latest checkpoint to node {Node}; it will get the next one: {Fault}")]
    private partial void LogNotHandedOut(string node, string fault);

    [LoggerMessage(LogLevel.Debug, "An order from {Node} is not valid here: {Reason}")]
    private partial void LogNotLearned(string node, string reason);
}
