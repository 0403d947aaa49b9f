using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Halts;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Clocks;
using Mesh.Ledger.Heads;
using Mesh.Ledger.Leases;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Witnesses;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Mesh.Governance.Http.Nodes;

/// <summary>This process as people govern it. It believes the genesis, and after it only what it verified itself: signatures of members, receipts, cosigned heads.</summary>
internal sealed partial class GovernedNode : IMeshNode, IDisposable
{
    private readonly NodeKind _kind;

    /// <summary>Null in a replica of a fleet.</summary>
    private readonly NodeFiles? _files;
    private readonly GovernanceOptions _options;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly NodeSignals _signals = new();
    private readonly HaltRegister _halts;
    private readonly Lease _lease;
    private readonly ITimer _leaseTimer;
    private readonly NodeSleep _sleep;

    /// <summary>Held over a change of the configuration and its write to disk; no halt waits for it.</summary>
    private readonly Lock _configuring = new();

    /// <summary>Held over a change in memory, and never over a verification, a write, or while others are told of it; taken after <see cref="_configuring"/>.</summary>
    private readonly Lock _changing = new();
    private volatile MeshConfiguration? _configuration;
    private ConfigurationReceipt? _receipt;
    private GenesisDocument? _genesis;
    private HeadFollower? _follower;
    private volatile Witness? _witness;
    private bool _isSaidOutdated;

    /// <exception cref="InvalidDataException">Whether the node is halted is not known.</exception>
    public GovernedNode(
        NodeKind kind, NodeFiles? files, NodeSleep sleep, IOptions<GovernanceOptions> options, TimeProvider clock, ILogger<GovernedNode> log, ReplicaSetup? replica = null)
    {
        (_kind, _files, _sleep, _options, _clock, _log) = (kind, files, sleep, options.Value, clock, log);
        (_replica, Name, Lamport) = (replica, replica?.Name ?? files!.Key.Name, files?.Lamport ?? new());
        _halts = new(files?.Halts ?? "", content => files?.Write(files.Halts, content));
        _lease = new(_options.LeaseTime, _options.Skew, clock);
        _leaseTimer = clock.CreateTimer(_ => WatchLease(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (IsHalted)
            LogStartsHalted(Name, Halts.Count);
        Publish();
    }

    public string Name { get; }

    public LamportClock Lamport { get; }

    public SignedNote? Sign(string text) => IsGoverned && Key is { } key ? SignedNote.Sign(text, key) : null;

    public MeshConfiguration? Configuration => _configuration;

    public GenesisDocument? Genesis => IsGoverned ? _genesis : null;

    public bool IsGoverned => _configuration is not null;

    public bool IsHalted => Halts.Count > 0;

    public IReadOnlyList<string> Halts => _halts.Ids;

    /// <remarks>The sleep is read first, because a head gives the lease before it ends the sleep.</remarks>
    public LeaseState Lease => !IsGoverned ? LeaseState.None : (_sleep.Renewed.IsCompleted, _lease.IsHeld) switch
    {
        (_, true) => LeaseState.Held,
        (true, _) => LeaseState.Lost,
        _ => LeaseState.Asleep,
    };

    public bool MayChange => !IsHalted && Refusal is null && Lease is LeaseState.None or LeaseState.Held;

    public bool MaySpeak => !IsHalted && Refusal is null && (_options.OnLeaseLost == OnLeaseLost.Readonly || Lease != LeaseState.Lost);

    public CancellationToken Halted => _signals.Halted;

    public ActsSnapshot Acts => _halts.Acts;

    public long Revision => _signals.Revision;

    private SigningKey? Key => _files?.Key ?? _standing.Key;

    public Task<long> WaitForChangeAsync(long after, CancellationToken cancellationToken) => _signals.WaitAsync(after, cancellationToken);

    /// <summary>From now on it is governed: by the genesis, or by the newest version that it has a receipt of.</summary>
    /// <exception cref="InvalidDataException">The receipt is damaged, or another genesis governed this node: whom to believe is not known.</exception>
    /// <exception cref="IOException">That it is governed could not be made durable.</exception>
    public void Begin(GenesisDocument genesis)
    {
        lock (_configuring)
        {
            if (_genesis is not null)
                return;
            _journal = new("", "");
            var configuration = _files is null ? genesis.Configuration : Open(_files, genesis);
            configuration = WithMachines(configuration);
            _follower = new(genesis.LogKey, configuration.Witnesses, _lease);
            if (_kind == NodeKind.Router)
                _chain = OpenChain(genesis);
            (_genesis, _configuration) = (genesis, configuration);
        }
        if (_files is not null)
            LogGoverned(Name, genesis.Mesh, Configuration!.Version, _files.Key.Verifier.As(KeyKind.Cosignature).Text);
        WatchLease();
        Publish();
    }

    /// <summary>The genesis that governed it before it was started again; null for a new node.</summary>
    /// <exception cref="InvalidDataException">It is damaged.</exception>
    public GenesisDocument? KeptGenesis() => _files is null ? null : GenesisFile.Read(_files.Genesis);

    /// <summary>As a witness.</summary>
    /// <exception cref="NodeRefusedException">It cannot sign now.</exception>
    public WitnessAnswer Cosign(AddCheckpoint asked)
    {
        RequireGenesis();
        var witness = _witness ?? throw new NodeRefusedException(503, "witness_lost", NeedsRecovery
            ? "This node has a new disk. It signs once the other witnesses have told it what they signed."
            : "This node lost its record of what it signed and has stopped signing.");
        try
        {
            return witness.Add(asked);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw NotDurable(fault);
        }
    }

    /// <summary>Takes a committed head: it is what the lease is made of.</summary>
    /// <returns>Whether it is a newer one than was known.</returns>
    /// <exception cref="NodeRefusedException">It is none.</exception>
    public bool Hear(SignedCheckpoint head)
    {
        RequireGenesis();
        switch (_follower!.Accept(head))
        {
            case HeadOutcome.Accepted:
                OnHead(head);
                WatchEntries(head.Checkpoint.Size);
                return true;
            case HeadOutcome.Renewed:
                OnHead(head);
                WatchEntries(head.Checkpoint.Size);
                return false;
            case HeadOutcome.WrongSignature:
                throw new NodeRefusedException(403, ActCode.WrongSignature, "The log of this mesh did not sign the checkpoint.");
            case HeadOutcome.NotCommitted:
                throw new NodeRefusedException(403, "not_committed", "Too few witnesses of this mesh cosigned the checkpoint.");
            case HeadOutcome.Forked:
                LogForked(head.Checkpoint.Size, head.Checkpoint.Root.Base64, _follower.Head!.Root.Base64);
                throw new NodeRefusedException(409, "forked", $"This node has a different committed checkpoint of size {head.Checkpoint.Size}.");
            default:
                return false;   // an older one came late
        }
    }

    /// <summary>Runs a newer version; that it does is on disk when this returns.</summary>
    /// <returns>False: it comes again, or late.</returns>
    /// <exception cref="NodeRefusedException">The receipt does not prove it, or there is no disk for it.</exception>
    public bool Configure(ConfigurationReceipt receipt)
    {
        // Governance sends earlier changes of witnesses again, for the replicas. The witnesses of now may not have signed those.
        if (Chain is { } chain && chain.Version < _configuration!.Version && chain.Offer(receipt) && chain.Version <= _configuration.Version)
        {
            Publish();
            return false;
        }
        while (true)
        {
            var configuration = RequireGenesis();
            var proven = Proven(receipt, configuration);
            if (proven.Configuration.Version <= configuration.Version)
                return false;
            lock (_configuring)
            {
                if (configuration.Version != _configuration!.Version)
                    continue;   // another one came first
                Durably(() => _files?.Write(_files.Configuration, receipt.ToJson()));
                _chain?.Offer(receipt);
                _receipt = receipt;
                Lamport.Raise(proven.Lamport);
                lock (_changing)
                    _configuration = WithMachines(proven.Configuration);
                _follower!.Follow(proven.Configuration.Witnesses);
                _follower.Accept(proven.Head);
            }
            LogConfigured(proven.Configuration.Version);
            WatchLease();
            Publish();
            return true;
        }
    }

    public NodeStatus Status(ICanaryReport? canary = null, IAppliedVersion? applied = null) => new(
        Name, Key?.Verifier.As(IsReplica ? KeyKind.Note : KeyKind.Cosignature).Text ?? "", _kind, _configuration?.Mesh, Lease,
        IsGoverned ? (long)_lease.Remaining.TotalMilliseconds : 0,
        _configuration?.Version ?? 0, IsHalted, Halts, Lamport.Now, IsGoverned ? _witness?.SizeOf(_genesis!.LogKey.Name) : 0, canary?.Report(), applied?.Applied,
        EntriesRead, MaySleep && _sleep.IsIdle)
    {
        Proves = Chain?.Version,
    };

    public void Dispose() => _leaseTimer.Dispose();

    /// <exception cref="NodeRefusedException">It does not prove it.</exception>
    private ConfigurationReceipt.Proven Proven(ConfigurationReceipt receipt, MeshConfiguration configuration)
    {
        try
        {
            return receipt.Verify(_genesis!, configuration.Witnesses);
        }
        catch (FormatException fault)
        {
            throw new NodeRefusedException(422, "invalid_receipt", fault.Message);
        }
        catch (UnprovenException fault)
        {
            throw new NodeRefusedException(403, "unproven", fault.Message);
        }
        catch (NewerFormatException newer)
        {
            throw Outdated(newer);
        }
    }

    /// <summary>The node goes on with what it has. It says so once, however often governance tries again.</summary>
    private NodeRefusedException Outdated(NewerFormatException newer)
    {
        if (!Interlocked.Exchange(ref _isSaidOutdated, true))
            LogOutdated(newer.Message);
        return new(422, NewerFormatException.Code, newer.Message);
    }

    /// <exception cref="NodeRefusedException">There is no genesis yet.</exception>
    private MeshConfiguration RequireGenesis() =>
        _configuration ?? throw new NodeRefusedException(503, "no_genesis", "This node has no genesis yet, so it cannot verify any signature.");

    private static NodeRefusedException NotDurable(Exception fault) => new(503, NodeRefusedException.NotDurable, $"This node cannot write to its disk: {fault.Message}");

    private void Publish()
    {
        if (IsReplica)
            ReviewStanding();
        Tell(() => _signals.Publish(() => MaySpeak));
        // Governance learns of a halt in its next round.
        if (IsHalted)
            _sleep.Wake();
    }

    private void Tell(Action tell)
    {
        try
        {
            tell();
        }
        catch (AggregateException fault)
        {
            LogStreamFault(fault);
        }
    }
}
