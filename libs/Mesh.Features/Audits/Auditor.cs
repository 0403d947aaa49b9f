using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Acts;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Mesh.Features.Audits;

/// <summary>
/// Has the drawn sessions read again by an equal model on another machine, one after the other. A replica that answered otherwise than its model does is taken offline
/// once a second reading has confirmed that. The other replicas of its expert go on, and people can put it back.
/// </summary>
public sealed partial class Auditor(
    AuditService service, AuditStore store, AuditReporter reporter, EqualModels models, ReferenceCopy copy, AuditReading readings, AuditMeter meter, ExpertDirectory directory,
    ModelDirectory pools, AuditStandings standings, IValueQuarantine answers, BreachFiles breaches, TimeProvider time,
    ILogger<Auditor> log) : BackgroundService
{
    /// <summary>Sessions that are kept for a second reading. Earlier suspects are judged by their next sessions.</summary>
    private const int MaxUnconfirmed = 16;

    private readonly OrderedDictionary<ExpertId, SessionEvidence> _unconfirmed = [];

    /// <summary>Why the last session of an expert was not audited. The log has only the changes.</summary>
    private readonly Dictionary<ExpertId, string> _skipped = [];

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        service.CanAudit = models.CanAudit;
        return base.StartAsync(cancellationToken);
    }

    /// <summary>The table still runs, so the worker frees the copy now.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        await copy.CloseAsync();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(AuditAsync(stoppingToken), standings.FollowAsync(stoppingToken));

    /// <summary>What was made with the help of a false replica and cannot be undone any more is used by nobody without an override.</summary>
    private void Quarantine(ExpertId replica, IReadOnlyList<string> completions)
    {
        foreach (var completion in completions)
            answers.Quarantine(completion, $"The expert '{replica}' contributed to it and later failed an audit.");
    }

    private async Task AuditAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            // Audits by replicas must not keep a copy loaded.
            if (copy.Needed.IsCancellationRequested || copy.IsIdle)
                await copy.CloseAsync();
            var next = service.Cases.WaitToReadAsync(cancellationToken).AsTask();
            using (var kept = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, copy.Needed))
            {
                if (await Task.WhenAny(next, Task.Delay(copy.Keep, time, kept.Token)) != next && !cancellationToken.IsCancellationRequested)
                    await copy.CloseAsync();
                await kept.CancelAsync();
            }
            if (!await next)
                return;
            if (!service.Cases.TryRead(out var drawn))
                continue;
            if (_unconfirmed.GetValueOrDefault(drawn.Expert) is { } earlier)
                await TryAsync(() => AuditAsync(earlier, cancellationToken), cancellationToken, drawn.Expert);
            await TryAsync(() => AuditAsync(drawn, cancellationToken), cancellationToken, drawn.Expert);
        }
    }

    private async Task AuditAsync(SessionEvidence drawn, CancellationToken cancellationToken)
    {
        var replica = drawn.Expert;
        if (standings.IsOut(replica) || Read(drawn) is not { } replay)
            return;
        var audited = models.Find(replica);
        var reading = await readings.ReadAsync(audited, replay, null, cancellationToken);
        if (!store.IsWrong(replica) && Accuses(replica, reading))
            reading = await ConfirmAsync(audited, drawn, replay, reading.Reference, cancellationToken);
        var audits = store.Add(replica, reading.Comparisons, reading.Limits);
        var verdict = audits.Test.Verdict;
        if (verdict == AuditVerdict.Breach || ReferenceEquals(_unconfirmed.GetValueOrDefault(replica), drawn))
            _unconfirmed.Remove(replica);
        store.SetSuspect(replica, _unconfirmed.ContainsKey(replica));
        _skipped.Remove(directory.ExpertOf(replica));
        meter.OnAudit(replica, verdict.ToString().ToLowerInvariant(), reading.Comparisons.Count, reading.Limits);
        reporter.Add(new AuditFinding(replica, 1, reading.Comparisons.Count, verdict == AuditVerdict.Breach));
        if (verdict == AuditVerdict.Breach)
            await TakeOutAsync(drawn, audits.Sessions, cancellationToken);
    }

    private bool Accuses(ExpertId replica, Reading reading) => store.Of(replica).Test.Add(reading.Comparisons, reading.Limits).Verdict == AuditVerdict.Breach;

    /// <summary>The second reading, which counts in place of the first. Until it is made, the replica is only a suspect.</summary>
    private async Task<Reading> ConfirmAsync(Hosted audited, SessionEvidence drawn, SessionReplay replay, Hosted first, CancellationToken cancellationToken)
    {
        store.SetSuspect(audited.Name, true);
        if (_unconfirmed.TryAdd(audited.Name, drawn) && _unconfirmed.Count > MaxUnconfirmed)
            _unconfirmed.RemoveAt(0);
        var second = await readings.ReadAsync(audited, replay, first, cancellationToken);
        if (!Accuses(audited.Name, second))
        {
            meter.OnAudit(audited.Name, "unconfirmed");
            LogUnconfirmed(audited.Name, first.Name, first.Host, second.Reference.Name, second.Reference.Host);
        }
        return second;
    }

    private async Task TakeOutAsync(SessionEvidence drawn, int sessions, CancellationToken cancellationToken)
    {
        var (replica, loop) = (drawn.Expert, pools.PoolOf(drawn.Expert).Loop);
        try
        {
            await directory.SetOfflineAsync(replica, offline: true, cancellationToken);
            standings.OnOffline(replica);
        }
        finally
        {
            (loop as EnsembleTokenLoop)?.OnDisowned = Quarantine;
            loop.Disown(replica);
            LogBreach(replica, sessions,
                breaches.Keep(drawn) is { } file ? $"To recheck the last audit: mesh fieldprint judge {file}" : "Its session was not kept.");
        }
    }

    /// <summary>Null: what the replica answered cannot be read, which is as good as a refused audit.</summary>
    private SessionReplay? Read(SessionEvidence drawn)
    {
        try
        {
            return SessionReplay.Read(drawn.Steps);
        }
        catch (InvalidDataException fault)
        {
            store.OnRefused(drawn.Expert);
            Skip(drawn.Expert, "unreadable", fault.Message);
            return null;
        }
    }

    /// <summary>An audit that cannot be made says nothing of the replica.</summary>
    private async Task TryAsync(Func<Task> work, CancellationToken cancellationToken, ExpertId replica)
    {
        try
        {
            await work();
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested &&
            fault is NoEqualModelException or ExpertUnreachableException or ReplayException or InvalidDataException or SpecStoreException or ApiException)
        {
            Skip(replica, fault is NoEqualModelException none ? none.Reason : "failed", fault.Message);
        }
    }

    private void Skip(ExpertId replica, string reason, string message)
    {
        meter.OnAudit(replica, reason);
        var expert = directory.ExpertOf(replica);
        if (_skipped.GetValueOrDefault(expert) != reason)
            LogSkipped(replica, message);
        _skipped[expert] = reason;
    }

    [LoggerMessage(LogLevel.Error, "Replica {Expert} does not match its declared model after {Sessions} audits and was taken offline. {Evidence}")]
    private partial void LogBreach(ExpertId expert, int sessions, string evidence);

    [LoggerMessage(LogLevel.Warning,
        "Two readings of a session of {Expert} disagree: {First} on {FirstHost} found a breach, and {Second} on {SecondHost} did not. No breach was recorded")]
    private partial void LogUnconfirmed(ExpertId expert, ExpertId first, string? firstHost, ExpertId second, string? secondHost);

    [LoggerMessage(LogLevel.Information, "A session of {Expert} was not audited: {Reason}")]
    private partial void LogSkipped(ExpertId expert, string reason);
}
