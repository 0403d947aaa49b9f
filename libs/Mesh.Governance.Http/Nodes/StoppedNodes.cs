using Mesh.Contracts.Texts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Ledger.Checkpoints;
using Mesh.Platform.Files;

namespace Mesh.Governance.Http.Nodes;

/// <summary>What a node knows of its mesh's ledger.</summary>
/// <param name="Signed">Entries of the last head that it cosigned; null: it cannot be read.</param>
/// <param name="Configuration">The newest version that it has; null: it cannot be read.</param>
public sealed record KnownLedger(string Node, string Mesh, long? Signed, long? Configuration);

/// <summary>The governed nodes of a data folder while none of them runs; none can start before this is disposed of.</summary>
public sealed class StoppedNodes : IDisposable
{
    private readonly List<NodeFiles> _nodes = [];

    /// <exception cref="IOException">One of them runs.</exception>
    /// <exception cref="InvalidDataException">A file of one is damaged.</exception>
    public StoppedNodes(string data)
    {
        var folder = new DirectoryInfo(Path.Combine(data, "nodes"));
        try
        {
            foreach (var node in folder.Exists ? folder.GetDirectories().OrderBy(n => n.Name, StringComparer.Ordinal) : Enumerable.Empty<DirectoryInfo>())
                if (File.Exists(Path.Combine(node.FullName, "genesis.json")))
                    _nodes.Add(new(node.FullName, node.Name));
            Known = [.. _nodes.Select(Read)];
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public IReadOnlyList<KnownLedger> Known { get; }

    /// <summary>
    /// They accept whichever history their log signs next. Their keys, halts and clocks stay. A node that was reached half-way still refuses every other history, so that this can be done again.
    /// </summary>
    public void Forget()
    {
        foreach (var node in _nodes)
        {
            File.Delete(node.Configuration);
            File.Delete(node.Machines);
            File.Delete(node.WitnessChanges);
            DurableFile.FlushFolder(node.Folder);
            node.Witness.Create();
        }
    }

    public void Dispose() => _nodes.ForEach(n => n.Dispose());

    /// <summary>The newest version that a node of a data folder has stored; null if it has none, or a damaged one.</summary>
    public static MeshConfiguration? ConfigurationOf(string data, string node)
    {
        var folder = Path.Combine(data, "nodes", node);
        var (genesis, receipt) = (GenesisFile.Read(Path.Combine(folder, "genesis.json")), Path.Combine(folder, "configuration.json"));
        try
        {
            return genesis is null || !File.Exists(receipt) ? genesis?.Configuration
                : ConfigurationReceipt.Load(receipt).Verify(genesis, WitnessPolicy.None).Configuration;
        }
        catch (Exception damaged) when (damaged is FormatException or UnprovenException)
        {
            return null;
        }
    }

    private static KnownLedger Read(NodeFiles node)
    {
        var genesis = GenesisFile.Read(node.Genesis)!;
        return new(node.Key.Name, genesis.Mesh, Try(() => node.Witness.Read().Sum(l => l.Size)),
            File.Exists(node.Configuration) ? Try(() => ConfigurationReceipt.Load(node.Configuration).Verify(genesis, WitnessPolicy.None).Configuration.Version) : 1);
    }

    private static long? Try(Func<long> read)
    {
        try
        {
            return read();
        }
        catch (Exception damaged) when (damaged is InvalidDataException or FormatException or UnprovenException or NewerFormatException)
        {
            return null;
        }
    }
}
