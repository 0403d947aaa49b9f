using System.Threading.Channels;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Pools.Experts;
using Mesh.Pools.Table;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Audits;

/// <summary>Decides whose sessions are recorded and which of them are audited, and takes the signed heads in.</summary>
public sealed partial class AuditService(
    IOptions<RegistryOptions> registry, AuditStore store, AuditMeter meter, AuditReporter reporter, BreachFiles breaches, IMeshNode node,
    ILogger<AuditService> log) : ISessionRecorder
{
    /// <summary>Sessions that wait for their audit; others drawn meanwhile are left out.</summary>
    private const int MaxWaiting = 64;

    private readonly Channel<SessionEvidence> _cases = Channel.CreateBounded<SessionEvidence>(
        new BoundedChannelOptions(MaxWaiting) { FullMode = BoundedChannelFullMode.DropWrite }, dropped => meter.OnAudit(dropped.Expert, "busy"));

    private ulong _audit;

    /// <summary>Whether the mesh has a reference for a replica. The auditor sets it, because the directory that knows is built on this office.</summary>
    public Func<ExpertId, bool> CanAudit { get; set; } = _ => true;

    public ChannelReader<SessionEvidence> Cases => _cases.Reader;

    /// <summary>Null: nobody checks this one, for it is one's own, or makes an audit itself.</summary>
    public ISessionRecords? RecordsOf(ExpertId expert) =>
        (MachineOf(expert)?.Own ?? (registry.Value.OwnWorkers || ReplicaTable.IsReferenceName(expert))) ? null : new SessionRecords(expert, this);

    /// <summary>Whether the session is kept for an audit. Those that nothing could read again must not fill the queue.</summary>
    public bool Takes(ExpertId expert, SessionId session, CacheScope scope)
    {
        if (!store.Draw.Takes(session, store.ShareOf(expert)))
            return false;
        if (!CanAudit(expert))
        {
            meter.OnAudit(expert, EqualModels.NoFiles);
            return false;
        }
        breaches.OnDrawn(session, scope);
        return true;
    }

    /// <summary>A session in which a reference reads another one again. It is not recorded, even where the reference is audited itself. For one at a time.</summary>
    public SessionId BeginAudit()
    {
        var session = SessionId.New();
        Volatile.Write(ref _audit, session.Value);
        return session;
    }

    public bool IsAudit(SessionId session) => session.Value == Volatile.Read(ref _audit);

    /// <param name="head">What this router has seen.</param>
    /// <param name="note">What the worker has signed.</param>
    public void OnSigned(ExpertId expert, SessionHead head, string note, IReadOnlyList<Exchange>? steps)
    {
        var workers = MachineOf(expert) is { } machine ? [machine.Verifier] : WorkerKeys();
        if (!head.IsIn(note, workers, out var signer) || (node.IsGoverned && signer is null))
        {
            meter.OnHead(expert, "wrong");
            LogWrongHead(expert, head.Session);
            store.OnRefused(expert);
            return;
        }
        meter.OnHead(expert, signer is null ? "unsigned" : "signed");
        reporter.Add(note);
        Audit(new(expert, head.Session, note, steps ?? []));
    }

    /// <summary>Its worker did not sign the session, which is no way round an audit: this router knows what it was answered.</summary>
    public void OnUnsigned(ExpertId expert, SessionId session, IReadOnlyList<Exchange>? steps)
    {
        meter.OnHead(expert, "missing");
        Audit(new(expert, session, null, steps ?? []));
    }

    private IEnumerable<VerifierKey> WorkerKeys() => node.Configuration is not { } mesh ? []
        : mesh.Nodes.Where(n => n.Kind == NodeKind.Worker).Select(n => n.Verifier.As(KeyKind.Note))
            .Concat((mesh.Fleets ?? []).Where(f => f.Role == NodeKind.Worker).SelectMany(f => f.Verifiers));

    /// <summary>Null: it is on a worker.</summary>
    private Machine? MachineOf(ExpertId expert) =>
        node.Configuration?.FindMachine(expert.Value.Split('.')[0]) is { } machine && machine.Experts.Contains(expert) ? machine : null;

    private void Audit(SessionEvidence session)
    {
        if (session.Steps.Count > 0)
            _cases.Writer.TryWrite(session);
    }

    [LoggerMessage(LogLevel.Warning, "The signature of the worker of {Expert} for session {Session} does not match its answers, or uses an unknown key")]
    private partial void LogWrongHead(ExpertId expert, SessionId session);
}
