using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Joining;
using Mesh.Hosting;
using Mesh.Hosting.Stopping;
using Mesh.Joining.Fetching;
using Mesh.Joining.Local;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Joining.Computers;

/// <summary>One mesh for a computer: while it is an own machine of another mesh, that machine takes the place of the data folder's own mesh.</summary>
public sealed class JoinedComputer(string data)
{
    public const string FolderName = "joined";

    public const string AfterRefusal = "`mesh join` pairs again. `mesh leave` ends the membership, and keeps the models for a mesh of this computer's own.";

    private static readonly TimeSpan SwitchTimeout = TimeSpan.FromMinutes(2), PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>In which a <c>mesh serve</c> that has stopped its own mesh takes the request to go on.</summary>
    private static readonly TimeSpan ClaimTime = TimeSpan.FromSeconds(10);

    public string Folder { get; } = Path.Combine(data, FolderName);

    /// <summary>Whether <c>mesh serve</c> and <c>mesh run</c> start the machine.</summary>
    public bool IsMachine => Directory.Exists(Folder) && IsOwn && (!HasOwnMesh || (File.Exists(MergedMark) && Note is { StaysApart: null } && !IsHome));

    /// <summary>Says that its mesh has put it out, as by a revocation. Null: it has not, or the machine has left since.</summary>
    public string? Refusal => MachineFolder.WasAdmittedIn(Folder) && Membership.Read(Folder)?.Refusal is { } why
        ? $"The mesh that this computer joined has put it out: {why}" : null;

    public bool HasOwnMesh => File.Exists(DataLock.In(data));

    private bool IsOwn => MachineFolder.WasAdmittedIn(Folder) && Membership.Read(Folder) is { IsOwn: true };

    /// <summary>It has joined its own mesh, or that mesh was restored here.</summary>
    private bool IsHome => LogOf(data) is { } log && log == LogOf(Folder);

    private OwnModels? Note => OwnModels.Read(OwnModels.FileIn(data));

    /// <summary>It lies where the end of the membership removes it.</summary>
    private string MergedMark => Path.Combine(Folder, "nodes", "merged.mark");

    private string SwitchRequest => Path.Combine(Folder, "switch.request");

    /// <summary>Gives the machine the models of the computer's own mesh. A <c>mesh serve</c> that runs goes on as the machine.</summary>
    /// <returns>What to run the machine with. Null: <c>mesh serve</c> runs it now.</returns>
    public async Task<JoinOptions?> MergeAsync(JoinOptions options, Action<string> say, TimeProvider clock, CancellationToken cancellationToken)
    {
        var isRunning = DataLock.IsHeld(data);
        if (options.Folder != Folder || !HasOwnMesh || (File.Exists(MergedMark) && !isRunning) || IsHome || IsFromHere(options.Token)
            || MachineProcess.IsRunningIn(Folder))
            return options;
        if (Note is not { StaysApart: null })
        {
            var why = Note?.StaysApart ?? "its models are not known. To bring them along, start it with `mesh serve` and then run `mesh join`";
            say($"This computer's own mesh stays apart, because {why}.");
            return options;
        }
        await Admission.EnsureAsync(options with { DefersFetch = true }, say, cancellationToken);
        if (options.Token is not null || options.Models is not null)
            ServedModels.Keep(Folder, options.Models ?? ServedModels.None, options.Examples);
        if (IsOwn)
        {
            ReadOwn(Folder).With(Note).With(OwnModels.Read(OwnModels.ReturnedIn(data))).Write(OwnModels.FileIn(Folder));
            DurableFile.Write(MergedMark, []);
            say("This computer keeps its models. Its own memories and ratings are set aside until `mesh leave`.");
            if (isRunning && await SwitchAsync(say, clock, cancellationToken))
                return null;
            RouterAddress.Forget(data);
        }
        return options with { Token = null };
    }

    /// <summary>For a <c>mesh serve</c> whose own mesh has stopped. False: nobody is waiting for it to go on as the machine.</summary>
    public bool IsAskedToSwitch => FileLock.IsHeld(SwitchRequest);

    /// <param name="models">Those that a start of <c>mesh serve</c> names, with full paths.</param>
    public void Serve(string models) => (ReadOwn(Folder) with { Named = models }).Write(OwnModels.FileIn(Folder));

    /// <summary>Makes all of a machine's models the computer's own, for its own mesh and for the next one that it joins.</summary>
    /// <returns>How many there are.</returns>
    public int KeepModelsOf(string folder)
    {
        var (own, fetched) = (ReadOwn(folder), ServedModels.Fetched(folder));
        // Every mesh has the bundled models. As pulled ones they would not step aside for a real model.
        var bundled = BundledModels.In(new(fetched, []) { Folders = [[.. fetched.Select(spec => spec.Id)]] });
        ExpertSpec[] others = [.. Read(ServedModels.Recall(folder)).ExceptBy(own.Removed, spec => spec.Id), .. fetched.Except(bundled)];
        own = own with { Pulled = [.. own.Pulled.UnionBy(others, spec => spec.Id)] };
        own.Write(OwnModels.FileIn(folder));
        if (Directory.Exists(ServedModels.CacheIn(folder)))
            File.Delete(ModelFetcher.CatalogueIn(ServedModels.CacheIn(folder)));
        ExpertSpec[] all = [.. own.Pulled.UnionBy(Read(own.Named).ExceptBy(own.Removed, spec => spec.Id), spec => spec.Id)];
        if (folder == Folder && (!HasOwnMesh || File.Exists(MergedMark)) && !IsHome)
            (own with { Pulled = all }).Write(OwnModels.ReturnedIn(data));
        return all.Length;

        // A Modelfile or a server's key works only when a start names it.
        IEnumerable<ExpertSpec> Read(string? models)
        {
            try
            {
                return models is null ? [] : ModelCatalog.ReadAgain(models, folder).Experts.Where(spec => spec is { Source.RunsOnWorker: true, Tags: [] });
            }
            catch (CatalogException)
            {
                return [];
            }
        }
    }

    private static OwnModels ReadOwn(string folder) => OwnModels.Read(OwnModels.FileIn(folder)) ?? new();

    private static string? LogOf(string folder)
    {
        try
        {
            return GenesisFile.Read(Path.Combine(folder, "governance", "genesis.json"))?.Log;
        }
        catch (InvalidDataException)
        {
            return null;   // its own start says so
        }
    }

    private bool IsFromHere(JoinToken? token)
    {
        if (token is null || Path.Combine(data, "governance", "authority.pem") is var path && !File.Exists(path))
            return false;
        using var authority = MeshAuthority.Open(path, token.Mesh, TimeProvider.System);
        return authority.Fingerprint == token.Authority;
    }

    /// <returns>False: its host has ended, as AppHost does.</returns>
    private async Task<bool> SwitchAsync(Action<string> say, TimeProvider clock, CancellationToken cancellationToken)
    {
        await using (FileLock.TryTake(SwitchRequest))
        {
            if (!await StopPort.AskAsync(data, clock, cancellationToken) || !await HoldsAsync(() => !DataLock.IsHeld(data), SwitchTimeout))
                throw new ToolException(ExitCode.TimedOut, "This computer has joined, but its own mesh did not stop. Stop it, and start it again.");
            if (!await HoldsAsync(() => MachineProcess.IsRunningIn(Folder), ClaimTime))
                return false;
        }
        await HoldsAsync(() => DoorAddress.Find(Folder) is not null || !MachineProcess.IsRunningIn(Folder), SwitchTimeout);
        if (DoorAddress.Find(Folder) is not { } door)
            return false;
        say($"The `mesh serve` of this computer now runs the machine. Chat at {door}. `mesh down` stops it.");
        return true;

        async Task<bool> HoldsAsync(Func<bool> condition, TimeSpan limit)
        {
            for (var began = clock.GetTimestamp(); !condition(); await Task.Delay(PollInterval, clock, cancellationToken))
                if (clock.GetElapsedTime(began) > limit)
                    return false;
            return true;
        }
    }
}
