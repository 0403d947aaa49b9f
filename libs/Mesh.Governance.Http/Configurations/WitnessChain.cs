using System.Collections.Immutable;
using System.Text;
using Mesh.Contracts.Texts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Platform.Files;

namespace Mesh.Governance.Http.Configurations;

/// <summary>
/// The receipts that lead a new replica from the genesis to the newest version: those that changed the witnesses, and the last one.
/// A file keeps the changes. If it is lost, governance sends them again. Safe for concurrent use.
/// </summary>
internal sealed class WitnessChain
{
    public const int MaxChanges = 256;
    private const int MaxFileBytes = 64 << 20;
    private readonly Lock _gate = new();
    private readonly GenesisDocument _genesis;
    private readonly string? _path;
    private ImmutableList<(long Version, ConfigurationReceipt Receipt)> _changes = [];
    private (MeshConfiguration Configuration, ConfigurationReceipt? Receipt) _last;

    /// <param name="path">Null: it is kept in memory only.</param>
    public WitnessChain(GenesisDocument genesis, string? path)
    {
        (_genesis, _path, _last) = (genesis, path, (genesis.Configuration, null));
        try
        {
            foreach (var line in File.Exists(path) ? TextFile.ReadLines(path, MaxFileBytes) : [])
                Extend(ConfigurationReceipt.Parse(Encoding.UTF8.GetBytes(line)));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException or FormatException)
        {
            // The chain ends before the damage.
        }
    }

    /// <summary>The version that it leads to.</summary>
    public long Version
    {
        get
        {
            lock (_gate)
                return _last.Configuration.Version;
        }
    }

    /// <summary>The receipts of later versions, oldest first.</summary>
    public IEnumerable<ConfigurationReceipt> After(long version)
    {
        lock (_gate)
            return _last.Receipt is null ? [] : _changes.Append((Version: _last.Configuration.Version, _last.Receipt))
                .DistinctBy(link => link.Version).Where(link => link.Version > version).Select(link => link.Receipt);
    }

    /// <returns>Whether the chain leads to this version now, and did not before.</returns>
    public bool Offer(ConfigurationReceipt receipt)
    {
        lock (_gate)
        {
            var before = _changes;
            if (!Extend(receipt))
                return false;
            try
            {
                if (_path is not null && _changes != before)
                    DurableFile.Write(_path, [.. _changes.SelectMany(link => link.Receipt.ToJson().Append((byte)'\n'))]);
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
            {
                // After a restart the chain is shorter, and governance fills it.
            }
            return true;
        }
    }

    private bool Extend(ConfigurationReceipt receipt)
    {
        MeshConfiguration next, last = _last.Configuration;
        try
        {
            next = receipt.Verify(_genesis, last.Witnesses).Configuration;
        }
        catch (Exception fault) when (fault is FormatException or UnprovenException or NewerFormatException)
        {
            return false;
        }
        var isChange = !next.Nodes.SequenceEqual(last.Nodes) || next.Policy.WitnessLiars != last.Policy.WitnessLiars;
        if (next.Version <= last.Version || (isChange && _changes.Count == MaxChanges))
            return false;
        (_changes, _last) = (isChange ? _changes.Add((next.Version, receipt)) : _changes, (next, receipt));
        return true;
    }
}
