using System.IO.Compression;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Nodes;
using Mesh.Hosting.Starting;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Backups;

/// <summary>Writes one backup of a data folder, whether or not its mesh runs.</summary>
public sealed class Backup(string data, RouterDatabase router, Func<string, string?> variable, Action<string> warn, TimeProvider time)
{
    /// <summary>Settings that name a file, and its place in the restored folder.</summary>
    private static readonly (string Setting, string Name)[] NamedFiles =
    [
        ("Mesh:ApiKeysFile", "api-keys"),
        ("Mesh:GateFile", $"{RestoredFolder.Name}/gate.json"),
        ("Mesh:Governance:Service:ApiKeyFile", $"{RestoredFolder.Name}/governance-api-key"),
        ("Mesh:SelfPrompt:ApiKeyFile", $"{RestoredFolder.Name}/agent-api-key"),
        ("Mesh:SelfPrompt:KeyFile", $"{RestoredFolder.Name}/agent.key"),
    ];

    /// <summary>Paths by their names in the archive.</summary>
    private readonly Dictionary<string, string> _files = [];

    /// <exception cref="ToolException">There is nothing to back up.</exception>
    public void Check()
    {
        if (Directory.Exists(Path.Combine(data, RestoredFolder.Ready)))
            throw new ToolException(ExitCode.Refused, $"A restore into {data} is not finished. `mesh serve` finishes it.");
        if (!File.Exists(Path.Combine(data, StateFile.Folder, StateFile.State)))
            throw ToolException.Usage($"{data} has no mesh with a local store. Run this on the mesh's home, or name its folder with --data.");
    }

    public void Write(string file, string passphrase, CancellationToken cancellationToken)
    {
        using var work = new WorkFolder(data);
        using var plain = File.Create(work.PathOf("mesh.zip"));
        using (var zip = new ZipArchive(plain, ZipArchiveMode.Create, leaveOpen: true))
            Pack(zip, work, cancellationToken);
        // A backup that a restore would refuse must fail now.
        using (var zip = new ZipArchive(plain, ZipArchiveMode.Read, leaveOpen: true))
            BackupArchive.Check(zip);
        plain.Position = 0;
        using var cipher = new BackupCipher(BackupCipher.NewHeader(), passphrase);
        var unfinished = $"{file}.{Guid.NewGuid():N}.part";
        try
        {
            using (var output = OwnerOnly.CreateFile(unfinished))
            {
                cipher.Encrypt(plain, output, cancellationToken);
                output.Flush(flushToDisk: true);
            }
            File.Move(unfinished, file);
            DurableFile.FlushFolder(Path.GetDirectoryName(file)!);
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    /// <summary>A router may be writing them, so a plain copy could be torn.</summary>
    private void CopyDatabases(WorkFolder work, bool isShared)
    {
        foreach (var name in _files.Keys.Where(name => name.StartsWith("nodes/", StringComparison.Ordinal) && name.Contains(".db-")).ToList())
            _files.Remove(name);
        // No router has moved these into its database yet.
        foreach (var name in new[] { "nodes/users.db", "nodes/chats.db", "nodes/usage.db", StateFile.FormerCalls }.Where(_files.ContainsKey))
            StateFile.Copy(_files[name], _files[name] = work.PathOf(Path.GetFileName(name)));
        StateFile.ForgetApprovals(work.PathOf(Path.GetFileName(StateFile.FormerCalls)));

        var copy = work.PathOf(Path.GetFileName(router.File));
        if (_files.TryGetValue(router.File, out var file))
            router.CopyFile(file, copy);
        else if (isShared && variable("Mesh__Database") is { Length: > 0 } server)
            router.CopyServer(server, copy);
        else if (isShared)
            warn("The backup lacks the data in PostgreSQL, such as chats and memories. To include it, set Mesh__Database for this command too.");
        _files[router.File] = copy;
    }

    private void Pack(ZipArchive zip, WorkFolder work, CancellationToken cancellationToken)
    {
        var given = LastStart.Read(data) ?? RestoredFolder.ReadSettings(data);
        if (given is null)
            warn("The data folder has no record of its last start, so the backup lacks what that start named: models, key files and --lan.");
        given ??= [];
        foreach (var name in BackupArchive.Copied.Append($"{StateFile.Folder}/format"))
            Include(name, Path.Combine(data, name));
        var settings = TakeSettings(given);
        var models = given.Remove(LastStart.Models, out var named) ? StartModels.Read(named, _files, warn) : [];

        CopyDatabases(work, given.ContainsKey("Mesh:Database"));

        // Files come before the store. Then no witness has signed more than the copied ledger holds.
        foreach (var (name, path) in _files)
        {
            cancellationToken.ThrowIfCancellationRequested();
            // The mesh may have removed it since.
            if (File.Exists(path))
                BackupArchive.Add(zip, name, path);
        }
        var databases = Array.FindAll(StateFile.InCopyOrder, name => File.Exists(Path.Combine(data, StateFile.Folder, name)));
        foreach (var name in databases)
            StateFile.Copy(Path.Combine(data, StateFile.Folder, name), work.PathOf(name));
        var state = work.PathOf(StateFile.State);
        if (_files.ContainsKey("governance/genesis.json") != StateFile.HasLedger(state))
            throw new ToolException(ExitCode.Refused,
                $"The genesis or the ledger is not in {data}. If the mesh has just started, try again. Another store needs its own backup.");
        foreach (var name in databases)
            BackupArchive.Add(zip, $"{StateFile.Folder}/{name}", work.PathOf(name));

        var pulled = StateFile.ReadExperts(state).Specs;
        AddAdapters(zip, pulled, models, cancellationToken);
        var paths = pulled.SelectMany(ModelFinder.PathsOf).Concat(models.SelectMany(StartModels.PathsOf));
        BackupArchive.Add(zip, new(
            time.GetUtcNow(), settings, [.. given.Keys.Order()], models, ModelFinder.FingerprintsOf(paths), ModelFinder.RootsOf(data)));
    }

    /// <summary>No download brings an adapter back: the mesh knows each only by its path.</summary>
    private void AddAdapters(ZipArchive zip, IEnumerable<ExpertSpec> pulled, StartEntry[] models, CancellationToken cancellationToken)
    {
        var (voted, own) = (StoppedNodes.ConfigurationOf(data, "router"), Path.Combine(data, "models"));
        ExpertSpec[] specs = [.. pulled, .. voted?.Routing.Experts.Admitted ?? [], .. voted?.Canary?.Routing.Experts.Admitted ?? []];
        // An open proposal may name one of these.
        var waiting = Directory.Exists(own) ? Directory.EnumerateFiles(own, "*", ModelFinder.Search).Where(ModelFiles.IsAdapter) : [];
        foreach (var path in specs.SelectMany(spec => spec.Adapters, (_, adapter) => adapter.Path)
            .Concat(models.SelectMany(StartModels.AdaptersOf)).Concat(waiting).Distinct())
        {
            cancellationToken.ThrowIfCancellationRequested();
            // A request can name any file as an adapter, and a restore lets workers read what it brings. So the file itself must say so.
            if ((File.Exists(path) ? path : RestoredAdapters.Find(data, path)) is { } file && ModelFiles.IsAdapter(file))
                BackupArchive.Add(zip, RestoredAdapters.NameOf(path), file);
            else
                warn($"The backup lacks {path}, which cannot be read or is not a LoRA adapter.");
        }
    }

    /// <summary>Removes the settings that a restore takes care of, and includes their files.</summary>
    /// <returns>Those that the restored mesh needs.</returns>
    private Dictionary<string, string> TakeSettings(Dictionary<string, string> given)
    {
        var settings = new Dictionary<string, string>();
        foreach (var (setting, name) in NamedFiles)
            if (given.Remove(setting, out var path))
                _files[settings[setting] = name] = Required(path);
        foreach (var setting in new[] { LastStart.Governed, LastStart.Development, LastStart.GatewayAddress })
            // Any other address belongs to this computer.
            if ((setting != LastStart.GatewayAddress || given.GetValueOrDefault(setting) is "0.0.0.0" or "::")
                && given.Remove(setting, out var value))
                settings[setting] = value;
        if (given.Remove("Mesh:Governance:Genesis", out var genesis))
        {
            _files["governance/genesis.json"] = Required(genesis);
            _files["governance/log.key"] = Required(Path.Combine(Path.GetDirectoryName(genesis)!, "log.key"));
        }
        given.Remove("Mesh:Governance:MemberKeys", out var members);
        members ??= genesis is null ? null : Path.Combine(Path.GetDirectoryName(genesis)!, "members");
        foreach (var folder in new[] { members, variable("MESH_KEYS") }.Where(Directory.Exists))
            foreach (var key in Directory.GetFiles(folder!, "*.key"))
                _files.TryAdd($"governance/members/{Path.GetFileName(key)}", key);
        given.Remove(PathSettings.Data);
        // Governance stores the switch as it is now. But a mesh that was open on one address stays closed without that address.
        if (!given.ContainsKey(LastStart.GatewayAddress) && _files.Keys.Any(name => name.StartsWith("governance/lan-", StringComparison.Ordinal)))
            given.Remove("Mesh:Lan");
        return settings;
    }

    private static string Required(string path) => File.Exists(path) ? path
        : throw new ToolException(ExitCode.Refused, $"The mesh was started with {path}, which is missing. No backup was written.");

    private void Include(string name, string path)
    {
        if (Directory.Exists(path))
            foreach (var entry in Directory.GetFileSystemEntries(path))
                Include($"{name}/{Path.GetFileName(entry)}", entry);
        // A node's certificate has the old home's number.
        else if (File.Exists(path) && Path.GetExtension(path) is not (".lock" or ".new") && Path.GetFileName(path) != "tls.pem")
            _files[name] = path;
    }
}
