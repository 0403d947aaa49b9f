using System.IO.Compression;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Http.Nodes;
using Mesh.Hosting.Starting;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Backups;

/// <summary>Makes a data folder the new home of a backup's mesh.</summary>
/// <param name="folders">Where models are looked for.</param>
public sealed class Restore(string data, string[] folders, Func<string, string?> variable, TimeProvider time)
{
    /// <exception cref="ToolException">The folder is in use.</exception>
    public void Check()
    {
        if (DataLock.IsHeld(data))
            throw Running();
        CheckContent();
    }

    /// <returns>The manifest, and lines about the models.</returns>
    public (Manifest Manifest, List<string> Notes) Run(Stream file, BackupCipher cipher, CancellationToken cancellationToken)
    {
        // Nothing is written until the whole file has proved right.
        cipher.Decrypt(file, Stream.Null, cancellationToken);
        if (!Directory.Exists(data))
            OwnerOnly.MakeFolder(data);
        using var held = FileLock.TryTake(DataLock.In(data)) ?? throw Running();
        CheckContent();
        using var work = new WorkFolder(data);
        using var plain = File.Create(work.PathOf("mesh.zip"));
        cipher.Decrypt(file, plain, cancellationToken);
        using var zip = new ZipArchive(plain, ZipArchiveMode.Read);
        var prepared = work.PathOf("mesh");
        var manifest = BackupArchive.Extract(zip, prepared, cancellationToken);
        // A backup of release 1.1.0 has the calls that were waiting.
        StateFile.ForgetApprovals(Path.Combine(prepared, StateFile.FormerCalls));

        var (number, now) = (Path.Combine(prepared, "governance", HomeNumber.FileName), time.GetUtcNow());
        HomeNumber.Read(number).Next(now > manifest.Created ? now : manifest.Created).Write(number);
        var finder = new ModelFinder(manifest, data, prepared, folders, variable);
        if (StartModels.Restore(manifest.Models, prepared, finder) is { Length: > 0 } models)
            manifest.Settings[LastStart.Models] = models;
        RestoredFolder.WriteSettings(prepared, manifest.Settings);
        MovePulledModels(prepared, finder);
        // Their paths are signed, so only a vote can change them. Workers find the copy of an adapter by its old path.
        foreach (var spec in StoppedNodes.ConfigurationOf(prepared, "router")?.Routing.Experts.Admitted ?? [])
            finder.Notes.AddRange(ModelFinder.PathsOf(spec)
                .Where(path => ModelFinder.IsFile(path) && !File.Exists(path) && RestoredAdapters.Find(prepared, path) is null).Select(path =>
                $"Missing: {path}. A vote chose that path. Put the file there, or run `mesh propose admit-expert {spec.Id} --model FILE`."));

        cancellationToken.ThrowIfCancellationRequested();
        finder.Places.ForEach(place => Directory.CreateDirectory(Path.GetDirectoryName(place)!));
        if (finder.Places.Count > 0 && StateFile.ReadExperts(Path.Combine(prepared, StateFile.Folder, StateFile.State)).Known?.Any(one => one.Digest is not null) == true)
            finder.Notes.Add("A file that a trusted machine holds needs no copying: the mesh fetches it from there.");
        File.Delete(OwnModels.ReturnedIn(data));   // they were meant for another mesh
        ReplacedHome.Unmark(data);
        RestoredFolder.Commit(prepared, data);
        return (manifest, finder.Notes);
    }

    private void CheckContent()
    {
        if (MachineFolder.WasAdmittedIn(Path.Combine(data, "joined")))
            throw Refused($"{data} belongs to a machine that has joined a mesh. Run `mesh leave`");
        if (BackupArchive.Restored.Append(RestoredFolder.Ready).FirstOrDefault(name => Path.Exists(Path.Combine(data, name))) is { } found)
            throw Refused($"{data} already holds a mesh (it has '{found}'). Move that folder away");
    }

    private ToolException Running() => Refused($"A mesh is running on {data}. Stop it with `mesh down` and move that folder away");

    private static ToolException Refused(string why) => new(ExitCode.Refused, $"{why}, or choose another with --data. Nothing was changed.");

    private static void MovePulledModels(string prepared, ModelFinder finder)
    {
        var state = Path.Combine(prepared, StateFile.Folder, StateFile.State);
        var stored = StateFile.ReadExperts(state);
        ExpertSpec[] located = [.. stored.Specs.Select(finder.Locate)];
        foreach (var moved in located.Except(stored.Specs))
            new AllowedFiles(prepared).Allow(moved);
        StateFile.WriteExperts(state, stored with { Specs = located });
    }
}
