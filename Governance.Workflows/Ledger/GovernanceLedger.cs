using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Governance.Workflows.Settings;
using Governance.Workflows.Telemetry;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Clocks;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Log;
using Mesh.Ledger.Quorums;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Ledger;

/// <summary>An entry is in the ledger, and no majority of witnesses has seen it yet. It commits by itself.</summary>
/// <param name="fault">Why it does not; null: too few of them are reached.</param>
internal sealed class QuorumUnavailableException(long index, string? fault)
    : Exception($"The entry {index} is written; {(fault is null ? "it will be committed as soon as a majority of witnesses can be reached." : $"it is not committed. {fault}")}")
{
    public long Index { get; } = index;
}

/// <param name="IsNew">False: this very entry was there.</param>
internal sealed record Recorded(long Index, bool IsNew);

/// <summary>What the ledger's entries amount to, which nodes were witnesses from which entry on, and what is still to be reported.</summary>
/// <param name="Witnesses">Oldest first: who commits what comes after an entry.</param>
/// <param name="Versions">Of the configuration, with the entries that made them; the newest <see cref="MostVersions"/>.</param>
/// <param name="Acts">The newest that the history shows and that are no milestones.</param>
internal sealed record LedgerView(GovernanceState State, ImmutableList<WitnessSet> Witnesses, ImmutableList<VersionPlace> Versions, FollowUps FollowUps, Milestones Milestones,
    ImmutableList<(long Index, LedgerEntry Entry)> Acts)
{
    public static LedgerView Empty { get; } = new(GovernanceState.Empty, [], [], FollowUps.None, Milestones.None, []);

    private const int MostVersions = 1024, MaxActs = 200;

    /// <exception cref="EntryRefusedException">The entry breaks a rule.</exception>
    public static LedgerView Reduce(LedgerView view, LedgerEntry entry)
    {
        var next = view.State.Reduce(entry);
        var configuration = next.Configuration!;
        var versions = configuration.Version == view.State.Configuration?.Version ? view.Versions : view.Versions.Add(VersionPlace.Of(configuration, view.State.Size));
        var acts = entry.Type is EntryTypes.Invitation or EntryTypes.Machine or EntryTypes.Ruling or EntryTypes.Override
            ? view.Acts.Add((view.State.Size, entry)) : view.Acts;
        return new(
            next, view.Witnesses is [.., var last] && last.IsOf(configuration) ? view.Witnesses : view.Witnesses.Add(new(view.State.Size, configuration.Nodes, configuration.Witnesses, configuration.Version)),
            versions.Count > MostVersions ? versions.RemoveAt(0) : versions, view.FollowUps.After(entry), view.Milestones.After(entry, view.State, next),
            acts.Count > MaxActs ? acts.RemoveAt(0) : acts);
    }

    /// <summary>Who commits when the first <paramref name="committed"/> entries are: the change of witnesses itself is committed by those before it, as its receipt is verified.</summary>
    public WitnessSet WitnessesAfter(long committed) => Witnesses.Last(set => set.Index == 0 || set.Index < committed);

    /// <summary>The changes of witnesses from this entry on, oldest first.</summary>
    public IEnumerable<WitnessSet> ChangesFrom(long index) => Witnesses.Where(set => set.Index > 0 && set.Index >= index);
}

/// <param name="Index">The entry that made it.</param>
/// <param name="Machines">Those of that moment, which the entry does not list. Null: none, or more than <see cref="MaxMachines"/>.</param>
internal readonly record struct VersionPlace(long Version, long Index, IReadOnlyList<Machine>? Machines)
{
    /// <summary>As many as a mesh could have when versions listed them. A history repeats them for each of its versions.</summary>
    private const int MaxMachines = 128;

    public static VersionPlace Of(MeshConfiguration configuration, long index) =>
        new(configuration.Version, index, configuration.Machines is { Count: <= MaxMachines } ? configuration.Machines : null);
}

/// <param name="Index">The entry that made them witnesses.</param>
/// <param name="Policy">How many of them commit.</param>
/// <param name="Version">Of the configuration in that entry.</param>
internal sealed record WitnessSet(long Index, IReadOnlyList<MeshNode> Nodes, WitnessPolicy Policy, long Version)
{
    public bool IsOf(MeshConfiguration configuration) => Nodes.SequenceEqual(configuration.Nodes) && Policy.Quorum == Quorum.Of(Nodes.Count, configuration.Policy.WitnessLiars);
}

/// <summary>This mesh's ledger: appended to under the rules of <see cref="GovernanceState"/>, and read by everything that decides.</summary>
internal sealed class GovernanceLedger(IOptions<ServiceOptions> options, TimeProvider time, GovernanceMeter meter, LamportClock? lamport = null) : IAsyncDisposable
{
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private LedgerLog<LedgerView>? _log;
    private TaskCompletionSource _moved = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _committed;

    /// <summary>There is a genesis, and the log was read.</summary>
    public Task Opened => _opened.Task;

    public LedgerLog<LedgerView> Log => _log ?? throw new LedgerAwayException("The ledger is not open yet: governance is waiting for its genesis or its state store.");

    public LedgerView View => Log.State;

    /// <summary>Of the newest entry known here.</summary>
    public GovernanceState State => Log.State.State;

    /// <summary>Entries that a majority of witnesses has seen.</summary>
    public long Committed => Volatile.Read(ref _committed);

    /// <summary>Completes when more entries are committed.</summary>
    public Task NextCommit => Volatile.Read(ref _moved).Task;

    /// <summary>Why witnesses that are reached do not commit; null: they do.</summary>
    public string? Fault { get; set; }

    /// <summary>Released when there is something to commit.</summary>
    public SemaphoreSlim Appended { get; } = new(0, 1);

    public void Open(LedgerLog<LedgerView> log)
    {
        lamport?.Raise(log.Head.Lamport);
        _log = log;
        meter.OnOpened(() => State);
        _opened.TrySetResult();
    }

    /// <summary>Reads what other processes appended.</summary>
    public async Task<GovernanceState> RefreshAsync(CancellationToken cancellationToken)
    {
        var before = Log.Size;
        try
        {
            await Log.RefreshAsync(cancellationToken);
        }
        catch (TimeoutException fault)
        {
            throw new LedgerAwayException(fault.Message, fault);
        }
        if (Log.Size != before)
        {
            lamport?.TryReceive(Log.Head.Lamport, out _);
            Signal();
        }
        return State;
    }

    public async Task<long?> FindAsync(string id, CancellationToken cancellationToken) => (await Log.FindAsync(id, cancellationToken))?.Index;

    public async Task<LedgerEntry?> FindEntryAsync(string id, CancellationToken cancellationToken) => (await Log.FindAsync(id, cancellationToken))?.Entry;

    /// <summary>Appends an entry, or finds the one with its id, and waits until it is committed.</summary>
    /// <exception cref="ActRefusedException">The rules refuse it; nothing is written.</exception>
    /// <exception cref="QuorumUnavailableException">It is written, and not committed yet.</exception>
    /// <exception cref="LedgerAwayException">The store did not take it; the same may be asked again.</exception>
    public Task<Recorded> AppendAsync<T>(string type, string id, T body, JsonTypeInfo<T> json, CancellationToken cancellationToken) =>
        AppendAsync(new(type, id, JsonSerializer.SerializeToElement(body, json)), cancellationToken);

    /// <inheritdoc cref="AppendAsync{T}"/>
    public async Task<Recorded> AppendAsync(EntryDraft draft, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        Appended appended;
        try
        {
            appended = await Log.AppendAsync(draft with { Lamport = Sent() }, view => view.State.RequireAppendable(draft), cancellationToken);
        }
        catch (Exception fault) when (fault is TimeoutException or ObjectDisposedException)
        {
            throw new LedgerAwayException(fault.Message, fault);
        }
        catch (FormatException fault)
        {
            throw new ActRefusedException(ActCode.Invalid, fault.Message);
        }
        lamport?.TryReceive(appended.Entry.Lamport, out _);
        Signal();
        await WaitUntilCommittedAsync(appended.Index, cancellationToken);
        meter.OnCommitted(time.GetElapsedTime(started));
        return new(appended.Index, appended.IsNew);
    }

    /// <exception cref="QuorumUnavailableException">It is not committed within the patience of <see cref="ServiceOptions.CommitTimeout"/>.</exception>
    public async Task WaitUntilCommittedAsync(long index, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(options.Value.CommitTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        while (true)
        {
            Task moved;
            lock (_gate)
            {
                if (Committed > index)
                    return;
                moved = _moved.Task;
            }
            try
            {
                await moved.WaitAsync(either.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw new QuorumUnavailableException(index, Fault);
            }
        }
    }

    /// <summary>A majority of witnesses has seen the first <paramref name="size"/> entries.</summary>
    public void OnCommitted(long size)
    {
        lock (_gate)
        {
            if (size <= _committed)
                return;
            Volatile.Write(ref _committed, size);
            Interlocked.Exchange(ref _moved, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_log is not null)
            await _log.DisposeAsync();
        Appended.Dispose();
    }

    /// <summary>The stamp of asking for an append; 0, which is below every entry's, where there is none to be had.</summary>
    private long Sent() => lamport is not null && lamport.TryTick(out var stamp) ? stamp : 0;

    private void Signal()
    {
        lock (_gate)
            if (Appended.CurrentCount == 0)
                Appended.Release();
    }
}
