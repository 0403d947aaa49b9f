using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Files;
using Mesh.Pools.Replicas;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Audits;

/// <summary>What the audits of one replica have shown so far.</summary>
/// <param name="Sessions">Audited ones.</param>
/// <param name="Passed">Of those, the ones since it was last found wrong.</param>
/// <param name="Digest">Of the files that a joined machine has declared; empty if it tells none. Null on workers and in books of earlier releases.</param>
public sealed record ExpertAudits(int Sessions, int Passed, AuditTest Test, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Digest = null)
{
    public static ExpertAudits None { get; } = new(0, 0, new());
}

/// <summary>
/// The audits of all replicas, by their own names, and the secret seed that says which sessions come next. They are kept over restarts in an
/// <see cref="AuditFile"/>. A breach, its end and a seed are saved at once, all else within <see cref="SaveDelay"/>.
/// A replica of a fleet saves none of that: it never comes back under its name. Safe for concurrent use.
/// </summary>
public sealed partial class AuditStore : IReplicaStandings, IDisposable
{
    private const int MaxExperts = 100_000;
    private static readonly TimeSpan SeedTime = TimeSpan.FromDays(1), SaveDelay = TimeSpan.FromSeconds(30);
    private readonly Lock _gate = new(), _saving = new();
    private readonly ConcurrentDictionary<ExpertId, ExpertStanding> _standings = new();
    private readonly ConcurrentDictionary<ExpertId, bool> _suspects = new();
    private readonly ConcurrentDictionary<ExpertId, string> _digests = new();
    private readonly ITimer _save;
    private readonly FieldprintOptions _options;
    private readonly string _path;
    private readonly ILogger _log;
    private readonly TimeProvider _time;
    private volatile LentSeed? _fleetSeed;
    private ImmutableSortedDictionary<string, ExpertAudits> _experts;
    private DrawSeed _seed;
    private DrawSeed? _next;
    private ImmutableHashSet<ExpertId> _wrong;
    private bool _isChanged, _isSeedSaved;

    public AuditStore(IConfiguration configuration, IMeshNode node, IOptions<FieldprintOptions> options, TimeProvider time, ILogger<AuditStore> log)
    {
        (_options, _log, _time, IsOfFleet) = (options.Value, log, time, FleetOptions.IsReplica(configuration));
        _path = Path.Combine(GovernanceOptions.DataFolder(configuration), "nodes", node.Name, "audits.json");
        var file = AuditFile.Read(_path, time.GetUtcNow(), out var fault);
        (_experts, _seed, _next) = (file.Experts.ToImmutableSortedDictionary(), file.Seed, file.Next);
        (Draw, _isSeedSaved) = (_seed.Draw, Path.Exists(_path));
        _wrong = [.. _experts.Where(e => e.Value.Test.Verdict == AuditVerdict.Breach).Select(e => ExpertId.Parse(e.Key))];
        _save = time.CreateTimer(static book => ((AuditStore)book!).Save(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (fault is not null)
            SetAside(fault);
    }

    /// <summary>Says which sessions are audited. Without its fleet's seed a replica draws with its own, so that audits go on.</summary>
    public AuditDraw Draw { get => FleetDraw ?? field; private set; }

    public bool IsOfFleet { get; }

    public bool HasFleetSeed => FleetDraw is not null;

    private AuditDraw? FleetDraw => _fleetSeed is { } seed && _time.GetElapsedTime(seed.Asked) < seed.Lasts ? seed.Draw : null;

    public IReadOnlyDictionary<string, ExpertAudits> Experts => _experts;

    public ExpertAudits Of(ExpertId expert) => _experts.GetValueOrDefault(expert.Value, ExpertAudits.None);

    /// <summary>Whether it answered otherwise than the model that it declares.</summary>
    public bool IsWrong(ExpertId expert) => _wrong.Contains(expert);

    /// <summary>All of whom <see cref="IsWrong"/> holds.</summary>
    public IReadOnlyCollection<ExpertId> Wrong => _wrong;

    /// <summary>The share of an expert's sessions that are audited now.</summary>
    public double ShareOf(ExpertId expert) => Of(expert).Sessions < _options.FirstAudits || IsWrong(expert) || _suspects.ContainsKey(expert) ? 1 : _options.AuditShare;

    /// <summary>Of the audits that a new expert has to pass, the share that it has passed.</summary>
    public float ProvenOf(ExpertId expert) => Math.Min(1, (float)Of(expert).Passed / _options.FirstAudits);

    public ExpertStanding StandingOf(ReplicaId replica, bool isOwn)
    {
        lock (_gate)
            return _standings[replica.Name] = new() { IsOwn = isOwn, Proven = ProvenOf(replica.Name) };
    }

    /// <summary>With other files it is audited as a new replica is. What speaks against it stays.</summary>
    public void OnDeclared(ReplicaId replica, string? digest)
    {
        var declared = _digests[replica.Name] = digest ?? "";
        Change(replica.Name, known => known == ExpertAudits.None ? known
            : (known.Digest ?? declared) == declared ? known with { Digest = declared }
            : new(0, 0, known.Test, declared));
    }

    /// <summary>While a breach waits for its second reading, all sessions of the replica are audited.</summary>
    public void SetSuspect(ExpertId expert, bool isSuspect)
    {
        if (isSuspect)
            _suspects[expert] = true;
        else
            _suspects.TryRemove(expert, out _);
    }

    /// <summary>An audit has ended.</summary>
    public ExpertAudits Add(ExpertId expert, IReadOnlyCollection<PrintComparison> session, PrintLimits limits) => Change(expert, known =>
    {
        var test = known.Test.Add(session, limits);
        return new(known.Sessions + 1, test.Verdict == AuditVerdict.Breach ? 0 : known.Passed + 1, test, _digests.GetValueOrDefault(expert) ?? known.Digest);
    });

    /// <summary>Its worker does not stand by what it answered: it has to prove itself anew.</summary>
    public void OnRefused(ExpertId expert) => Change(expert, known => known with { Passed = 0 });

    /// <summary>People let an expert back in: what it did before is not held against it.</summary>
    public void Forgive(ExpertId expert) => Change(expert, _ => ExpertAudits.None);

    /// <summary>The seed's commitment, and once a day another one with the seed before it, which is no secret any more when <see cref="OnTold"/> says so.</summary>
    public (string Draw, string? Seed) Turn(DateTimeOffset now)
    {
        (string, string?) turn;
        bool isSaved;
        lock (_gate)
        {
            if (_next is null && now - _seed.Made > SeedTime)
                (_next, _isSeedSaved) = (DrawSeed.New(now), false);
            turn = _next is { } next ? (next.Draw.Commitment, Convert.ToHexStringLower(_seed.Bytes)) : (_seed.Draw.Commitment, null);
            (isSaved, _isSeedSaved) = (_isSeedSaved, true);
        }
        // A seed that the ledger has heard of must outlive a crash, or it counts as lost.
        if (!isSaved)
            Save(always: true);
        return turn;
    }

    /// <summary>Takes a new seed at once, and saves it. The one before may be public: it can come from a backup.</summary>
    /// <returns>Its commitment.</returns>
    public string Renew(DateTimeOffset now)
    {
        var seed = DrawSeed.New(now);
        lock (_gate)
            (_seed, _next, Draw, _isSeedSaved) = (seed, null, seed.Draw, true);
        Save(always: true);
        return seed.Draw.Commitment;
    }

    /// <summary>The ledger has a commitment: if it is the next seed's, that one counts from now on.</summary>
    public void OnTold(string draw)
    {
        lock (_gate)
        {
            if (_next is not { } next || next.Draw.Commitment != draw)
                return;
            (_seed, _next, Draw) = (next, null, next.Draw);
        }
        Save(always: true);
    }

    /// <param name="asked">The timestamp from which it lasts. Afterwards it may be public.</param>
    public void UseFleetSeed(AuditDraw draw, long asked, TimeSpan lasts) => _fleetSeed = new(draw, asked, lasts);

    public void Dispose()
    {
        _save.Dispose();
        Save();
    }

    private ExpertAudits Change(ExpertId expert, Func<ExpertAudits, ExpertAudits> change)
    {
        ExpertAudits next;
        lock (_gate)
        {
            var known = Of(expert);
            next = change(known);
            if (next == known || (_experts.Count >= MaxExperts && !_experts.ContainsKey(expert.Value)))
                return next;
            _experts = _experts.SetItem(expert.Value, next);
            _standings.GetValueOrDefault(expert)?.Proven = ProvenOf(expert);
            if (!_isChanged)
                _save.Change(SaveDelay, Timeout.InfiniteTimeSpan);
            _isChanged = true;
            if (IsWrong(expert) == (next.Test.Verdict is AuditVerdict.Breach))
                return next;
            _wrong = IsWrong(expert) ? _wrong.Remove(expert) : _wrong.Add(expert);
        }
        Save();
        return next;
    }

    /// <param name="always">False: only if an entry has changed.</param>
    private void Save(bool always = false)
    {
        if (IsOfFleet)
            return;
        lock (_saving)
        {
            AuditFile file;
            lock (_gate)
            {
                if (!_isChanged && !always)
                    return;
                (file, _isChanged) = (new(AuditFile.Format, _seed, _experts, _next), false);
            }
            Write(_path, file.ToJson());
        }
    }

    private void Write(string file, byte[] content)
    {
        try
        {
            DurableFile.Write(file, content);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogNotKept(file, fault.Message);
        }
    }

    /// <summary>It is kept for whoever wants to repair it.</summary>
    private void SetAside(string fault)
    {
        LogDamaged(_path, fault);
        try
        {
            File.Move(_path, _path + ".damaged", overwrite: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogNotKept(_path + ".damaged", failure.Message);
        }
        Save(always: true);
    }

    private sealed record LentSeed(AuditDraw Draw, long Asked, TimeSpan Lasts);

    [LoggerMessage(LogLevel.Warning, "{File} is damaged, so this router takes a new audit seed. The old file is kept with the ending .damaged. {Reason}")]
    private partial void LogDamaged(string file, string reason);

    [LoggerMessage(LogLevel.Warning, "Failed to save audit results to {File}: {Reason}")]
    private partial void LogNotKept(string file, string reason);
}
