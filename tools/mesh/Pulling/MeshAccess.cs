using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Mesh.Hosting.Background;
using Mesh.Hub;
using Mesh.Joining.Computers;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;

namespace Mesh.Tool.Pulling;

/// <summary>The mesh that an everyday command means: the one whose address is given, the data folder's, or the one behind this machine's door.</summary>
internal sealed class MeshAccess(MeshOptions options, ParseResult arguments, Terminal terminal)
{
    private BackgroundMesh? _background;

    /// <summary>Whether <see cref="OpenOrStartAsync"/> has started it.</summary>
    public bool HasStarted { get; private set; }

    /// <exception cref="ToolException">No mesh runs.</exception>
    public async Task<MeshModels> OpenAsync(CancellationToken cancellationToken) =>
        await FindAsync(cancellationToken) ?? throw new ToolException(ExitCode.Unreachable, $"No mesh is running. {Problem.HowToStart}");

    /// <returns>Null: no mesh runs.</returns>
    public async Task<MeshModels?> FindAsync(CancellationToken cancellationToken)
    {
        var data = options.Data(arguments);
        var own = RunningMesh.IsOn(data) ? RouterAddress.Read(data) : null;
        if ((options.GivenUrl(arguments) ?? own) is { } url)
            return Open(url, own is not null && MeshOptions.UrlOf(url) == MeshOptions.UrlOf(own) ? data : null);
        if (options.NamesData(arguments) || terminal.Variable("Mesh__Port") is { Length: > 0 } || new JoinedComputer(data).IsMachine)
            return OpenDoor(data);
        // A mesh in a container has no data folder here.
        var usual = Open(MeshOptions.DefaultUrl, null);
        try
        {
            await usual.Router.GetAsync("mesh/experts?limit=1", AnswerJson.Default.ExpertsAnswer, cancellationToken);
            return usual;
        }
        catch (ToolException fault) when (fault.Code == ExitCode.Unreachable)
        {
            usual.Dispose();
            return OpenDoor(data);
        }
    }

    /// <summary>For a command that only asks. Without a door, its own request reports a mesh that is away.</summary>
    public async Task<GovernanceClient> OpenRouterAsync(CancellationToken cancellationToken) =>
        DoorAddress.Find(options.Data(arguments)) is null ? options.Open(arguments) : (await OpenAsync(cancellationToken)).Router;

    /// <summary>A new mesh begins with the model, as <c>mesh serve MODEL</c> would. So it loads no bundled model, and the first answer does not wait for governance.</summary>
    public async Task<MeshModels> OpenOrStartAsync(GivenModel? model, CancellationToken cancellationToken)
    {
        var found = await FindAsync(cancellationToken);
        if (found is { Data: null })
            return found;
        var data = found?.Data ?? (options.NamesData(arguments) ? options.Data(arguments) : Installation.DataOf(Installation.Root));
        if (found is null && new JoinedComputer(data) is { Refusal: { } refusal } computer)
        {
            // A new mesh would know none of the names that the machine had.
            if (model is { Hub: null, Files: null } && !computer.HasOwnMesh)
                throw new ToolException(ExitCode.Refused, $"{refusal} {JoinedComputer.AfterRefusal}");
            terminal.Say($"{refusal} {JoinedComputer.AfterRefusal}");
        }
        // Before the start, so that a wrong name leaves no mesh behind.
        if (found is null && model?.MissingFile is not null)
            throw model.Unknown();
        if (found is null && model?.Hub is { } name)
        {
            var people = terminal.Error.Profile.Out;
            using var fetch = new ModelFetch(HubSettings.From(terminal.Variable), people.Writer, people.IsTerminal, terminal.Clock);
            await fetch.GetAsync(name.ToString(), cancellationToken);
        }
        found?.Dispose();
        if (!DataLock.IsHeld(data) && new JoinedComputer(data).IsMachine)
        {
            _background = new(data, terminal.Variable, Say, terminal.Clock, () => MachineProcess.IsRunningIn(new JoinedComputer(data).Folder));
            await _background.StartAsync(() => null, cancellationToken);
            return Open(DoorAddress.Find(data), null);
        }
        _background = new(data, terminal.Variable, Say, terminal.Clock);
        HasStarted = await _background.StartAsync(() => model is null ? null : EntryOf(model, data), cancellationToken);
        return Open(RouterAddress.Read(data), data);

        void Say(string line) => terminal.Say($"{line}");
    }

    /// <summary>Does work with the mesh. If that was just started and has ended meanwhile, its own error takes the place of the lost connection.</summary>
    public async Task<T> ExplainAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken)
    {
        try
        {
            return await work();
        }
        catch (ToolException lost) when (lost.Code == ExitCode.Unreachable && _background is not null)
        {
            throw await _background.WhyEndedAsync(cancellationToken) ?? lost;
        }
    }

    /// <summary>A model of the hub gets the id that a pull gives it, or the mesh would have it twice. Only a catalogue can say an id, or a path with ';'.</summary>
    private static string? EntryOf(GivenModel model, string data)
    {
        if ((model.Hub is null ? model.Files : model.HubSpec) is not { } spec)
            return null;
        if (model.Files is not null && !model.Entry.Contains(';'))
            return model.Entry;
        var file = Path.Combine(data, "first-model.json");
        var catalogue = new JsonObject { ["experts"] = new JsonArray(new JsonObject { ["name"] = spec.Id.Value, ["path"] = spec.ModelPath }) };
        DurableFile.Write(file, Encoding.UTF8.GetBytes(catalogue.ToJsonString()));
        return file;
    }

    private MeshModels? OpenDoor(string data) => DoorAddress.Find(data) is { } door ? Open(door, null) : null;

    private MeshModels Open(string? url, string? data)
    {
        var router = options.Open(arguments, url);
        router.Service = Problem.Router;
        var folder = DoorAddress.FolderOf(options.Data(arguments));
        var door = folder is null ? null : DoorAddress.Last(folder);
        var isDoor = door is not null && router.Url.IsLoopback && router.Url.Port == MeshOptions.UrlOf(door).Port;
        return new(router, data, terminal) { MachineFolder = isDoor ? folder : null, OtherDoor = isDoor ? null : door };
    }
}
