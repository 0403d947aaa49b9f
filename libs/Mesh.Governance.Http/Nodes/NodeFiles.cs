using System.Globalization;
using System.Text;
using Mesh.Ledger.Clocks;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Witnesses;
using Mesh.Platform.Files;

namespace Mesh.Governance.Http.Nodes;

/// <summary>The folder of a node: its key, and what it must not forget. One process at a time has it.</summary>
internal sealed class NodeFiles : IDisposable
{
    public const string HaltFile = "halt.json";

    private readonly FileStream _lock;

    /// <param name="givenKey">The file of a key that was made elsewhere; empty: the node makes its own.</param>
    /// <exception cref="IOException">It cannot be written, or another process is this node.</exception>
    /// <exception cref="InvalidDataException">A file in it is damaged.</exception>
    public NodeFiles(string folder, string name, string givenKey = "")
    {
        Folder = folder;
        if (!IsName(name))
            throw new InvalidDataException($"Mesh:Instance is '{name}'; a node's name must be 1 to 64 letters, digits, '.', '_' or '-', starting with a letter or digit.");
        Directory.CreateDirectory(folder);
        _lock = FileLock.TryTake(PathOf("node.lock"))
            ?? throw new IOException($"{folder}: another process is already running as the node '{name}'; two could sign a fork.");
        try
        {
            Witness = new(PathOf("witness.json"));
            Key = OpenKey(name, givenKey);
            Lamport = OpenClock();
        }
        catch
        {
            _lock.Dispose();
            throw;
        }
    }

    public string Folder { get; }

    public SigningKey Key { get; }

    public WitnessFile Witness { get; }

    /// <summary>Of this node, over its restarts.</summary>
    public LamportClock Lamport { get; }

    public string Halts => PathOf(HaltFile);

    public string Configuration => PathOf("configuration.json");

    /// <summary>Only in a mesh with fleets.</summary>
    public string WitnessChanges => PathOf("witness-changes.jsonl");

    public string Machines => PathOf("machines.jsonl");

    /// <summary>Exists once the node has read the whole ledger, and is never deleted: from then on no version's list of machines counts.</summary>
    public string LedgerRead => PathOf("ledger-read");

    public string Genesis => PathOf("genesis.json");

    /// <summary>Replaces a file of this folder; durable when it returns. Tests make it slow.</summary>
    public Action<string, byte[]> Write { get; set; } = static (path, content) => DurableFile.Write(path, content);

    public void Dispose()
    {
        Key.Dispose();
        _lock.Dispose();
    }

    /// <summary>A new key has signed nothing, so its witness begins at zero; the memory is there before the key is, so that a key without one has lost it.</summary>
    /// <remarks>A given key may have signed on another disk, so it gets no memory here. <see cref="WitnessRecovery"/> makes one.</remarks>
    private SigningKey OpenKey(string name, string givenKey)
    {
        var path = PathOf("node.key");
        using var given = givenKey.Length > 0 ? SigningKey.Load(givenKey, isMounted: true) : null;
        if (given is not null && given.Name != name)
            throw new InvalidDataException($"{givenKey} is the key of '{given.Name}', not of '{name}'.");
        if (!Path.Exists(path))
        {
            if (given is null)
                Witness.Create();
            var unfinished = path + ".new";
            File.Delete(unfinished);
            using (var made = given is null ? SigningKey.Create(name) : null)
                (given ?? made!).Save(unfinished);
            File.Move(unfinished, path);
            DurableFile.FlushFolder(Folder);
        }
        var kept = SigningKey.Load(path);
        if (given is not null && given.Verifier.Text != kept.Verifier.Text)
            throw new InvalidDataException($"{Folder} belongs to another key than {givenKey}. "
                + "Give the node its old key, or, if the mesh was recreated, remove that folder first.");
        return kept.Name == name ? kept : throw new InvalidDataException($"{path} is the key of '{kept.Name}', not of '{name}'.");
    }

    private LamportClock OpenClock()
    {
        var path = PathOf("lamport");
        var text = Path.Exists(path) ? TextFile.Read(path).Trim() : "0";
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var start) || start > LamportClock.Most)
        {
            var cause = text.Length == 0 ? "it is empty" : text.All(char.IsAsciiDigit) ? "its number is too large" : "it contains characters other than digits";
            throw new InvalidDataException($"{path} is damaged: {cause}. Write a number there that is above every Lamport time of this node, and at most {LamportClock.Most}.");
        }
        return new(start, reserved => Write(path, Encoding.ASCII.GetBytes(reserved.ToString(CultureInfo.InvariantCulture))));
    }

    private string PathOf(string file) => Path.Combine(Folder, file);

    /// <summary>It is part of a path, and a name in people's configuration.</summary>
    private static bool IsName(string name) =>
        name.Length is > 0 and <= 64 && char.IsAsciiLetterOrDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
