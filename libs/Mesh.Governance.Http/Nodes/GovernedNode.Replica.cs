using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Halts;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http.Nodes;

/// <summary>What a replica of a fleet has in place of a folder.</summary>
/// <param name="StoreAsync">Gives a halt or a resume to the witnesses, and returns when one has stored it.</param>
internal sealed record ReplicaSetup(string Name, Func<MeshConfiguration, string, bool, Task> StoreAsync);

/// <summary>A replica's side of fleets. It keeps everything in memory, and serves only while the configuration lists its key.</summary>
internal sealed partial class GovernedNode
{
    private const string Starting = "This replica is starting: a majority of the witnesses has not answered yet.";

    private readonly ReplicaSetup? _replica;
    private volatile Standing _standing = new(null, null, null);
    private volatile WitnessOrders[] _told = [];
    private SigningKey? _keyInFile;
    private string? _keyFault, _configurationFault;
    private bool _hasJoined, _isUnlisted;

    public bool IsReplica => _replica is not null;

    public Fleet? Fleet => _standing.Fleet;

    public VerifierKey? FleetKey => _standing is { Fleet: not null, Key: { } key } ? key.Verifier : null;

    public string? Refusal => _standing.Refusal;

    /// <summary>By this replica's own configuration, which may be behind.</summary>
    public bool IsKeyListed => FleetOf(_standing.Key) is not null;

    /// <summary>Whether a router has read the ledger once, so that it knows the joined machines.</summary>
    public bool KnowsMachines => EntriesRead is null || _journal!.Machines is not null;

    /// <summary>With the key in use and the one in the file, since this replica may not know yet which of them is listed. Null: it has none.</summary>
    public SignedNote? SignForWitnesses(string text)
    {
        SigningKey[] keys = [.. new[] { _standing.Key, Volatile.Read(ref _keyInFile) }.OfType<SigningKey>().Distinct()];
        return keys.Length > 0 ? SignedNote.Sign(text, keys) : null;
    }

    /// <summary>What the key file holds now. A key that is in use stays so until the configuration lists the new one.</summary>
    /// <param name="fault">Why there is no key, as a sentence.</param>
    public void TakeKey(SigningKey? key, string? fault)
    {
        lock (_changing)
            (_keyInFile, _keyFault) = (key, fault);
        Publish();
    }

    /// <summary>What the witnesses' answers amount to.</summary>
    /// <param name="hasJoined">A majority has answered, and this replica has their newest version.</param>
    /// <param name="isUnlisted">One that is not behind this replica does not know its key.</param>
    /// <param name="fault">Why their newest version was not accepted.</param>
    public void TakeStanding(bool hasJoined, bool isUnlisted, string? fault)
    {
        lock (_changing)
        {
            if ((_hasJoined, _isUnlisted, _configurationFault) == (hasJoined, isUnlisted, fault))
                return;
            (_hasJoined, _isUnlisted, _configurationFault) = (hasJoined, isUnlisted, fault);
        }
        Publish();
    }

    /// <summary>
    /// Obeys a halt on one witness's word, because its requester may no longer be a member. To end one takes a valid resume, or a majority's word.
    /// </summary>
    /// <param name="told">The newest orders of each witness that has answered.</param>
    public void TakeOrders(WitnessOrders[] told)
    {
        _told = told;
        foreach (var halt in told.SelectMany(orders => orders.Acts.Halts).Distinct().Select(Readable<HaltOrder>).OfType<SignedAct<HaltOrder>>())
            try
            {
                if (_halts.IsKnown(halt) || HasEnded(halt, out _) || !_halts.Halt(halt))
                    continue;
                LogHalted(Name, halt.Hash);
                Publish();
            }
            catch (ActRefusedException)
            {
                // It ended long ago, or its requester has halted this replica many times over.
            }
        foreach (var halt in Acts.Halts.Select(SignedAct.Parse<HaltOrder>))
            if (HasEnded(halt, out var resume))
            {
                _halts.Resume(resume, [halt]);
                LogResumed(Name, Halts.Count);
                Publish();
            }
    }

    /// <summary>A new replica has seen no halt end. Without this, anybody could halt it with an old note.</summary>
    private bool HasEnded(SignedAct<HaltOrder> halt, out SignedAct<ResumeOrder>? resume)
    {
        var (told, configuration) = (_told, RequireGenesis());
        resume = told.SelectMany(orders => orders.Acts.Resumes).Where(note => note.Contains(halt.Hash, StringComparison.Ordinal))
            .Select(Readable<ResumeOrder>).FirstOrDefault(order => order is not null && Ends(order));
        return resume is not null
            || told.Count(orders => orders.Ended.Contains(halt.Hash) || orders.Ended.IsForgotten(halt.Act)) >= configuration.Witnesses.Quorum;

        bool Ends(SignedAct<ResumeOrder> order)
        {
            try
            {
                return order.Act.Halts.Contains(halt.Hash) && order.Verify([halt.Act.Requester], configuration).Count > 0;
            }
            catch (ActRefusedException)
            {
                return false;
            }
        }
    }

    private static SignedAct<T>? Readable<T>(string note) where T : IAct<T>
    {
        try
        {
            return SignedAct.Parse<T>(note);
        }
        catch (ActRefusedException)
        {
            return null;
        }
    }

    /// <summary>Chooses the key, and says once why this replica may not serve.</summary>
    private void ReviewStanding()
    {
        Standing before, now;
        lock (_changing)
        {
            before = _standing;
            var key = Serves(_keyInFile) ? _keyInFile : Serves(before.Key) ? before.Key : _keyInFile ?? before.Key;
            var fleet = _isUnlisted ? null : FleetOf(key);
            _standing = now = new(key, fleet?.Role == _kind ? fleet : null, RefusalOf(key, fleet));
        }
        if (now.Refusal is { } refusal && refusal != before.Refusal)
            LogRefusal(refusal == Starting ? LogLevel.Information : LogLevel.Error, refusal);
        else if (now.Refusal is null && (before.Refusal is not null || before.Key != now.Key))
            LogServes(Name, now.Fleet!.Name, now.Key!.Verifier.Text);

        bool Serves(SigningKey? key) => FleetOf(key)?.Role == _kind;
    }

    private Fleet? FleetOf(SigningKey? key) =>
        key is not null && _configuration?.FindFleet(key.Name) is { } fleet && fleet.Keys.Contains(key.Verifier.Text) ? fleet : null;

    private string? RefusalOf(SigningKey? key, Fleet? fleet) =>
        key is null ? _keyFault ?? Starting
        : !IsGoverned ? "This replica has no genesis. Set Mesh__Governance__Genesis to the mesh's genesis.json."
        : !_hasJoined && !_isUnlisted ? _configurationFault ?? Starting
        : fleet is null ? $"The mesh does not list the key {key.Verifier.Text} of the fleet '{key.Name}'. It was never admitted, or it was revoked or replaced."
        : fleet.Role != _kind ? $"The fleet '{fleet.Name}' has the role {Lower(fleet.Role)}, but this replica is a {Lower(_kind)}."
        : null;

    private static string Lower(NodeKind kind) => kind.ToString().ToLowerInvariant();

    [LoggerMessage(Message = "{Refusal}")]
    private partial void LogRefusal(LogLevel level, string refusal);

    [LoggerMessage(LogLevel.Information, "'{Replica}' is a replica of the fleet '{Fleet}', with the key {Key}.")]
    private partial void LogServes(string replica, string fleet, string key);

    private sealed record Standing(SigningKey? Key, Fleet? Fleet, string? Refusal);
}
