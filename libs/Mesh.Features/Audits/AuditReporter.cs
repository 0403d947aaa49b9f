using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Features.Apps;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Receipts;
using Mesh.Governance.State;
using Mesh.Ledger.Tree;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Audits;

/// <summary>Where the ledger has a note.</summary>
/// <param name="Entry">The id of the report's entry.</param>
/// <param name="Index">Of the note in the report's tree.</param>
/// <param name="Path">From it up to the root, in base64.</param>
/// <param name="Batch">Where the entry has that report; null: the report is the entry.</param>
public sealed record ReportedNote(string Entry, long Index, IReadOnlyList<string> Path, BatchPart? Batch);

/// <summary>
/// Tells the ledger what workers signed, which seed says who is audited, and what audits have shown: once a minute where there is news, at once after a breach.
/// What governance does not take yet is told with the next report.
/// </summary>
public sealed partial class AuditReporter(
    AuditStore store, IMeshNode node, MeshApps apps, IOptions<FieldprintOptions> options, IOptions<RegistryOptions> registry,
    TimeProvider time, ILogger<AuditReporter> log) : BackgroundService
{
    /// <summary>Heads of one report; what comes before it goes out is left to the next.</summary>
    private const int MaxHeads = 65_536;

    private const int MaxRecordsBytes = 16 << 20;

    /// <summary>Reports about seeds in a row: a reveal and the next commitment. More would mean that two processes are this router.</summary>
    private const int MaxSeedReports = 2;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20), StopLimit = TimeSpan.FromSeconds(3), RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly string Address = $"{MeshApp.Governance.Address}/governance/audits";
    private readonly Lock _gate = new();
    private readonly List<Hash> _heads = [];
    private readonly Dictionary<int, TaskCompletionSource<ReportedNote>> _waiting = [];   // by the index of the head
    private readonly UntoldFindings _findings = new();
    private readonly SemaphoreSlim _urgent = new(0, 1);
    private readonly SeedTurns _turns = new(store);
    private readonly FleetReports _fleet = new(store, node, apps, time);
    private long _created;

    /// <param name="note">What a worker has signed.</param>
    public void Add(string note)
    {
        var leaf = MerkleTree.Leaf(Encoding.UTF8.GetBytes(note));
        lock (_gate)
            if (_heads.Count < MaxHeads)
                _heads.Add(leaf);
    }

    /// <summary>Has the next report, which comes at once, name a note of this router's.</summary>
    /// <exception cref="InvalidOperationException">Too many wait for the ledger.</exception>
    public Task<ReportedNote> ReportAsync(string note)
    {
        var told = new TaskCompletionSource<ReportedNote>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (_heads.Count == MaxHeads)
                throw new InvalidOperationException("Too many notes are waiting to be written to the ledger.");
            _waiting[_heads.Count] = told;
            _heads.Add(MerkleTree.Leaf(Encoding.UTF8.GetBytes(note)));
            Hurry();
        }
        return told.Task;
    }

    /// <summary>An audit has ended.</summary>
    public void Add(AuditFinding finding)
    {
        lock (_gate)
        {
            _findings.Add(finding);
            if (finding.Breach)
                Hurry();
        }
    }

    /// <summary>To be called under the lock.</summary>
    private void Hurry()
    {
        if (_urgent.CurrentCount == 0)
            _urgent.Release();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var revision = node.Revision; !node.IsGoverned;)
            revision = await node.WaitForChangeAsync(revision, stoppingToken);
        if (store.IsOfFleet)
            await ReportAsReplicaAsync(stoppingToken);
        // The seed is committed to as soon as it can be, unless nobody is audited.
        for (var isFirst = !registry.Value.OwnWorkers; ; isFirst = false)
        {
            var isTold = (!isFirst && !HasNews) || await TryAsync(() => ReportAsNodeAsync(stoppingToken), stoppingToken);
            await _urgent.WaitAsync(isTold ? options.Value.ReportInterval : RetryDelay, stoppingToken);
        }
    }

    /// <summary>A replica's news would end with it.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        if (!store.IsOfFleet || !HasNews || cancellationToken.IsCancellationRequested)
            return;
        using var deadline = new CancellationTokenSource(StopLimit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        await TryAsync(() => ReportToFleetAsync(isLast: true, either.Token), CancellationToken.None);
    }

    /// <summary>A start tells the ledger nothing. All replicas report at the same time by their clocks, so that they share an entry.</summary>
    private async Task ReportAsReplicaAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var isTold = !HasNews || await TryAsync(() => ReportToFleetAsync(isLast: false, cancellationToken), cancellationToken);
            if (isTold && (!registry.Value.OwnWorkers || node.Configuration!.Machines?.Any(machine => !machine.Own) == true))
                await TryAsync(RenewSeedAsync, cancellationToken);
            var interval = options.Value.ReportInterval.Ticks;
            await _urgent.WaitAsync(isTold ? TimeSpan.FromTicks(interval - time.GetUtcNow().UtcTicks % interval) : RetryDelay, cancellationToken);
        }

        async Task<bool> RenewSeedAsync()
        {
            await _fleet.RenewSeedAsync(cancellationToken);
            return true;
        }
    }

    private async Task<bool> ReportToFleetAsync(bool isLast, CancellationToken cancellationToken)
    {
        Hash[] heads;
        AuditFinding[] findings;
        bool isUrgent;
        lock (_gate)
            (heads, findings, isUrgent) = ([.. _heads], _findings.Next(), isLast || _waiting.Count > 0 || _findings.HasBreach);
        if (await _fleet.SendAsync(heads, findings, isUrgent, cancellationToken) is not var (entry, batch))
            return false;
        OnTold(heads, findings, entry, batch);
        return true;
    }

    private bool HasNews
    {
        get
        {
            lock (_gate)
                return _heads.Count > 0 || !_findings.IsEmpty;
        }
    }

    private async Task<bool> ReportAsNodeAsync(CancellationToken cancellationToken)
    {
        for (var seedReports = 0; ; seedReports++)
        {
            var (draw, seed, first) = _turns.Next(await AskSeedsAsync(cancellationToken), time.GetUtcNow());
            if (first is null)
                return await ReportAnswersAsync(draw, seed, cancellationToken);
            if (seedReports == MaxSeedReports || !await SendAsync(first.ToReport(node.Configuration!.Mesh, node.Name, NextCreated(), draw), cancellationToken))
                return false;
            if (first.Event == SeedEvent.Lost)
                LogSeedLost(node.Name);
        }
    }

    private async Task<bool> TryAsync(Func<Task<bool>> tell, CancellationToken cancellationToken)
    {
        try
        {
            return await tell();
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or OperationCanceledException or JsonException)
        {
            LogNotTold(fault.Message);
            return false;
        }
    }

    private long NextCreated() => _created = Math.Max(_created + 1, time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>Asked before every report: the router's file and the ledger can each be restored from a backup.</summary>
    private async Task<RouterSeeds?> AskSeedsAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Get, Address);
        using var response = await apps.Client.SendAsync(request, either.Token);
        await response.EnsureSuccessStatusCode().Content.LoadIntoBufferAsync(MaxRecordsBytes, either.Token);
        return (await response.Content.ReadFromJsonAsync(SeedListJson.Default.SeedList, either.Token))?.Seeds?.FirstOrDefault(seeds => seeds.Router == node.Name);
    }

    private async Task<bool> ReportAnswersAsync(string draw, string? seed, CancellationToken cancellationToken)
    {
        Hash[] heads;
        AuditFinding[] findings;
        lock (_gate)
            (heads, findings) = ([.. _heads], _findings.Next());
        var act = new AuditReport(node.Configuration!.Mesh, node.Name, NextCreated(), heads.Length, MerkleTree.Root(heads).Hex, draw, findings, seed);
        if (!await SendAsync(act, cancellationToken))
            return false;
        store.OnTold(draw);
        OnTold(heads, findings, EntryIds.Audits(act), null);
        return true;
    }

    private void OnTold(Hash[] heads, AuditFinding[] findings, string entry, BatchPart? batch)
    {
        lock (_gate)
        {
            Answer(heads, entry, batch);
            _heads.RemoveRange(0, heads.Length);
            _findings.OnTold(findings);
            if (_findings.HasBreach)
                Hurry();
        }
    }

    /// <summary>Tells whoever waits where the ledger has their note. To be called under the lock.</summary>
    private void Answer(Hash[] heads, string entry, BatchPart? batch)
    {
        foreach (var (index, told) in _waiting.ToArray())
        {
            _waiting.Remove(index);
            if (index < heads.Length)
                told.SetResult(new(entry, index, [.. MerkleTree.InclusionPath(index, heads.Length)
                    .Select(part => MerkleTree.Root(heads.AsSpan((int)part.Start..(int)part.End)).Base64)], batch));
            else
                _waiting[index - heads.Length] = told;
        }
    }

    private async Task<bool> SendAsync(AuditReport act, CancellationToken cancellationToken)
    {
        if (node.Sign(SignedAct.TextOf(act)) is not { } note)
            return false;
        using var deadline = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        using var request = new HttpRequestMessage(HttpMethod.Post, Address) { Content = new StringContent(note.ToString()) };
        using var response = await apps.Client.SendAsync(request, either.Token);
        if (response.IsSuccessStatusCode)
            return true;
        LogNotTold($"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync(either.Token)}");
        return false;
    }

    [LoggerMessage(LogLevel.Warning, "{Router} does not have the audit seed that it committed to. The ledger has recorded the loss, and a new seed is in use.")]
    private partial void LogSeedLost(string router);

    [LoggerMessage(LogLevel.Information, "Failed to send the audit report to governance, will retry: {Reason}")]
    private partial void LogNotTold(string reason);
}

public sealed record SeedList(IReadOnlyList<RouterSeeds>? Seeds);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(SeedList))]
public sealed partial class SeedListJson : JsonSerializerContext;
