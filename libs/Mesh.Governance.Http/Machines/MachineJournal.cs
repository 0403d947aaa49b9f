using System.Text.Json;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Tree;
using Mesh.Platform.Files;

namespace Mesh.Governance.Http.Machines;

/// <summary>The machines that follow from the entries that a node has read, and the file that keeps them: a line for each change. One caller at a time.</summary>
internal sealed class MachineJournal
{
    /// <summary>Entries that change no machine are written down only so often; after a restart they come again.</summary>
    private const int MostUnwritten = 256;

    /// <summary>The file is rewritten when it has so many lines and changes more than twice its machines.</summary>
    private const int Slack = 1024;

    private readonly string _path;
    private MachineRoster _read = MachineRoster.Empty;
    private bool _isCurrent;
    private long _written, _length, _weight;

    public MachineJournal(string path)
    {
        _path = path;
        if (!Path.Exists(path))
            return;
        try
        {
            // What follows the last line break was being written in a crash, and was never acknowledged.
            var bytes = File.ReadAllBytes(path);
            while (bytes.AsSpan((int)_length).IndexOf((byte)'\n') is >= 0 and var end)
            {
                var line = JsonSerializer.Deserialize(bytes.AsSpan((int)_length, end), MachinesJson.Default.JournalLine) ?? throw new JsonException("A line is null.");
                if (line.Changes.Contains(null))
                    throw new JsonException("A change is null.");
                Take(new(line.Size, [.. Hash.ManyFrom(line.Peaks)]), After(line.Changes), line.Current);
                (_written, _length, _weight) = (line.Size, _length + end + 1, _weight + 1 + line.Changes.Count);
            }
        }
        catch (Exception damaged) when (damaged is JsonException or FormatException or ArgumentException)
        {
            // A lost line may have been a revocation, so no machine counts until the ledger is read again.
            Take(CompactTree.Empty, MachineRoster.Empty, isCurrent: true);
            (Fault, _written, _length, _weight) = (damaged.Message, 0, 0, 0);
        }
    }

    /// <summary>Of the entries that were read.</summary>
    public CompactTree Tree { get; private set; } = CompactTree.Empty;

    /// <summary>As of the last time that all committed entries were read: half-way there would be machines that are revoked by now. Null: that never was so.</summary>
    public MachineRoster? Machines { get; private set; }

    /// <summary>Why the file could not be used; null: it could.</summary>
    public string? Fault { get; }

    /// <summary>A change is on disk when this returns.</summary>
    /// <param name="tree">With the entries that made the changes.</param>
    /// <param name="isCurrent">No later entry is known to be committed.</param>
    /// <exception cref="IOException">Nothing has changed.</exception>
    public void Add(CompactTree tree, IReadOnlyList<MachineChange> changes, bool isCurrent)
    {
        var read = After(changes);
        if (_length == 0 || (isCurrent && _weight > 2L * read.Count + Slack))
            Rewrite(tree, read, isCurrent);
        else if (changes.Count > 0 || isCurrent != _isCurrent || tree.Size - _written >= MostUnwritten)
            Append(tree, changes, isCurrent);
        Take(tree, read, isCurrent);
    }

    private MachineRoster After(IReadOnlyList<MachineChange> changes) => changes.Aggregate(_read, (roster, change) => change.ApplyTo(roster));

    private void Take(CompactTree tree, MachineRoster read, bool isCurrent) => (Tree, _read, _isCurrent, Machines) = (tree, read, isCurrent, isCurrent ? read : Machines);

    private void Rewrite(CompactTree tree, MachineRoster read, bool isCurrent)
    {
        var line = Line(tree, [.. read.Select(machine => new MachineChange(machine.Name, machine))], isCurrent);
        // After a restart, no machine is better than those of a version of an earlier format.
        if (!isCurrent && Machines is not null)
            line = [.. Line(CompactTree.Empty, [], isCurrent: true), .. line];
        _length = 0;   // if the write fails, it is not known which file is there
        DurableFile.Write(_path, line);
        (_written, _length, _weight) = (tree.Size, line.Length, 1 + read.Count);
    }

    private void Append(CompactTree tree, IReadOnlyList<MachineChange> changes, bool isCurrent)
    {
        var (line, length) = (Line(tree, changes, isCurrent), _length);
        _length = 0;   // if the write fails, the next one makes the file anew
        using (var file = File.OpenHandle(_path, FileMode.Open, FileAccess.Write))
        {
            RandomAccess.SetLength(file, length);
            RandomAccess.Write(file, line, length);
            RandomAccess.FlushToDisk(file);
        }
        (_written, _length, _weight) = (tree.Size, length + line.Length, _weight + 1 + changes.Count);
    }

    private static byte[] Line(CompactTree tree, IReadOnlyList<MachineChange> changes, bool isCurrent) =>
        [.. JsonSerializer.SerializeToUtf8Bytes(new(tree.Size, Hash.ManyToBytes(tree.Peaks.AsSpan()), isCurrent, changes), MachinesJson.Default.JournalLine), (byte)'\n'];
}
