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

    private readonly string _path, _marker;
    private MachineRoster _read = MachineRoster.Empty;
    private bool _isCurrent, _isMarked;
    private volatile bool _isUnsaved;
    private long _written, _length, _weight;

    /// <param name="path">Empty: the journal is in memory only.</param>
    /// <param name="marker">An empty file that outlives the journal, and says that there was one.</param>
    public MachineJournal(string path, string marker)
    {
        (_path, _marker, _isMarked) = (path, marker, Path.Exists(marker));
        if (_isMarked)
            Machines = MachineRoster.Empty;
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
                Take(new(line.Size, [.. Hash.ManyFrom(line.Peaks)]), line.Changes, line.Current);
                (_written, _length, _weight) = (line.Size, _length + end + 1, _weight + 1 + line.Changes.Count);
            }
        }
        catch (Exception damaged) when (damaged is JsonException or FormatException or ArgumentException)
        {
            // A lost line may have been a revocation, so no machine counts until the ledger is read again.
            (Tree, _read, Machines) = (CompactTree.Empty, MachineRoster.Empty, MachineRoster.Empty);
            (Fault, _written, _length, _weight) = (damaged.Message, 0, 0, 0);
        }
    }

    /// <summary>Of the entries that were read.</summary>
    public CompactTree Tree { get; private set; } = CompactTree.Empty;

    /// <summary>
    /// As of the last time that all committed entries were read, without those revoked since: half-way there would be machines that are revoked by now.
    /// Null: this node has never read them all.
    /// </summary>
    public MachineRoster? Machines { get; private set; }

    /// <summary>Why the file could not be used; null: it could.</summary>
    public string? Fault { get; }

    /// <summary>The last write failed. Any thread may ask.</summary>
    public bool IsUnsaved => _isUnsaved;

    /// <summary>A change is on disk when this returns.</summary>
    /// <param name="tree">With the entries that made the changes.</param>
    /// <param name="isCurrent">No later entry is known to be committed.</param>
    /// <exception cref="IOException">The changes count all the same; <see cref="Save"/> writes them later.</exception>
    public void Add(CompactTree tree, IReadOnlyList<MachineChange> changes, bool isCurrent)
    {
        var wasCurrent = _isCurrent;
        Take(tree, changes, isCurrent);
        if (_path.Length == 0)
            return;
        if (_length == 0 || (isCurrent && _weight > 2L * _read.Count + Slack))
            Save();
        else if (changes.Count > 0 || isCurrent != wasCurrent || tree.Size - _written >= MostUnwritten)
            Write(() => Append(tree, changes, isCurrent));
    }

    /// <summary>Makes the file anew.</summary>
    public void Save() => Write(Rewrite);

    private void Take(CompactTree tree, IReadOnlyList<MachineChange> changes, bool isCurrent)
    {
        (Tree, _read, _isCurrent) = (tree, changes.Aggregate(_read, (roster, change) => change.ApplyTo(roster)), isCurrent);
        Machines = isCurrent ? _read : changes.Where(change => change.Machine is null).Aggregate(Machines, (roster, change) => roster?.Without(change.Name));
    }

    private void Write(Action write)
    {
        try
        {
            if (!_isMarked && Machines is not null)
            {
                DurableFile.Write(_marker, Array.Empty<byte>());
                _isMarked = true;
            }
            write();
            _isUnsaved = false;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            (_length, _isUnsaved) = (0, true);
            // The file may list a machine that is revoked now, and even a full disk lets it be deleted.
            if (_isMarked)
                DurableFile.Delete(_path);
            throw;
        }
    }

    private void Rewrite()
    {
        var line = Line(Tree, [.. _read.Select(machine => new MachineChange(machine.Name, machine))], _isCurrent);
        DurableFile.Write(_path, line);
        (_written, _length, _weight) = (Tree.Size, line.Length, 1 + _read.Count);
    }

    private void Append(CompactTree tree, IReadOnlyList<MachineChange> changes, bool isCurrent)
    {
        var (line, length) = (Line(tree, changes, isCurrent), _length);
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
