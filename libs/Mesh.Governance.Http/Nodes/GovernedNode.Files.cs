using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Witnesses;

namespace Mesh.Governance.Http.Nodes;

internal sealed partial class GovernedNode
{
    /// <summary>Its key was given to it, and its disk does not say what that key has signed.</summary>
    public bool NeedsRecovery => _options.NodeKeyFile.Length > 0 && _files?.Witness.Exists == false;

    /// <summary>Lets it sign again, and only trees that extend this one.</summary>
    /// <param name="last">Null: no witness has signed anything.</param>
    /// <exception cref="IOException">It could not be made durable.</exception>
    public void Recover(Witnessed? last)
    {
        _files!.Witness.Write(last is null ? [] : [last]);
        _witness = new(_files.Key, [_genesis!.LogKey], _files.Witness, _clock);
    }

    /// <summary>What it cosigned last, signed for a witness that recovers.</summary>
    /// <exception cref="NodeRefusedException">There is no genesis yet.</exception>
    public SignedNote SayWitnessed(string nonce) => Sign(WitnessedNote.TextOf(RequireGenesis().Mesh, nonce, _witness?.LastOf(_genesis!.LogKey.Name)))!;

    /// <summary>Reads what the node kept before it was started again.</summary>
    /// <returns>The version that it ran.</returns>
    private MeshConfiguration Open(NodeFiles files, GenesisDocument genesis)
    {
        Keep(files, genesis);
        _journal = new(files.Machines, files.LedgerRead);
        if (_journal.Fault is { } fault)
            LogMachinesLost(files.Machines, fault);
        var configuration = Path.Exists(files.Configuration) ? Kept(files, genesis) : genesis.Configuration;
        try
        {
            if (!NeedsRecovery)
                _witness = new(files.Key, [genesis.LogKey], files.Witness, _clock);
        }
        catch (InvalidDataException lost)
        {
            LogWitnessLost(lost.Message);
        }
        return configuration;
    }

    /// <summary>A node that people govern stays so: with a copy here, the file that it began with may be gone.</summary>
    /// <exception cref="InvalidDataException">Another genesis governed this node.</exception>
    private static void Keep(NodeFiles files, GenesisDocument genesis)
    {
        if (GenesisFile.Read(files.Genesis) is not { } kept)
            GenesisFile.Write(files.Genesis, genesis);
        else if (!kept.IsSame(genesis))
            throw new InvalidDataException($"This node is governed by the genesis of '{kept.Mesh}' in {files.Genesis}, but was given that of '{genesis.Mesh}'. "
                + $"Use the old one, or, if the mesh was recreated, remove the folder {files.Folder} first.");
    }

    /// <summary>
    /// The version that it ran last. Its receipt was verified by the witnesses of the version before, which are not kept; that the log signed it is checked again.
    /// </summary>
    private MeshConfiguration Kept(NodeFiles files, GenesisDocument genesis)
    {
        try
        {
            _receipt = ConfigurationReceipt.Load(files.Configuration);
            var kept = _receipt.Verify(genesis, WitnessPolicy.None);
            Lamport.Raise(kept.Lamport);
            return kept.Configuration;
        }
        catch (Exception fault) when (fault is FormatException or UnprovenException)
        {
            throw new InvalidDataException($"{files.Configuration} is damaged or belongs to another mesh. "
                + $"Restore it, or remove it to run the genesis version until governance sends a newer one. {fault.Message}", fault);
        }
    }
}
