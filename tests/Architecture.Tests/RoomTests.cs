using Architecture.Tests.Folders;

namespace Architecture.Tests;

/// <summary>The table of references in docs/reference/architecture.md.</summary>
public sealed class RoomTests
{
    /// <summary>What a library may reference. It also reaches what those reach.</summary>
    private static readonly Dictionary<string, string[]> Libraries = new()
    {
        ["Mesh.Contracts"] = [],
        ["Mesh.Platform"] = ["Mesh.Contracts"],
        ["Mesh.Templates"] = ["Mesh.Contracts"],
        ["Mesh.Grammar"] = ["Mesh.Contracts"],
        ["Mesh.Chat"] = ["Mesh.Grammar", "Mesh.Templates"],
        ["Mesh.Sampling"] = ["Mesh.Contracts"],
        ["Mesh.Kernels"] = [],
        ["Mesh.Inference"] = ["Mesh.Kernels", "Mesh.Platform", "Mesh.Sampling", "Mesh.Templates"],
        ["Mesh.Runner"] = ["Mesh.Inference", "Mesh.Chat", "Mesh.Hub"],
        ["Mesh.Ensemble"] = ["Mesh.Sampling"],
        ["Mesh.Pools"] = ["Mesh.Ensemble", "Mesh.Training", "Mesh.Chat", "Mesh.Platform"],
        ["Mesh.Serving"] = ["Mesh.Pools"],
        ["Mesh.Diagnosis"] = ["Mesh.Pools", "Mesh.Governance"],
        // AppHost loads it, so it reaches neither a runner nor ServiceDefaults.
        ["Mesh.Hosting"] = ["Mesh.Hub", "Mesh.Pools", "Mesh.Governance.Http"],
        ["Mesh.Memory"] = [],
        ["Mesh.Mcp"] = ["Mesh.Platform"],
        ["Mesh.Ledger"] = ["Mesh.Platform"],
        ["Mesh.Servers"] = ["Mesh.Platform"],
        ["Mesh.Tunnels"] = ["Mesh.Runner", "Mesh.Servers", "Mesh.Governance.Http"],
        ["Mesh.Runner.Http"] = ["Mesh.Tunnels", "Mesh.Fieldprint"],
        ["Mesh.Splitting"] = ["Mesh.Runner.Http"],
        ["Mesh.Gateway"] = ["Mesh.Tunnels", "ServiceDefaults"],
        ["Mesh.Door"] = ["Mesh.Governance.Http", "ServiceDefaults"],
        ["Mesh.Joining"] = ["Mesh.Door", "Mesh.Splitting"],
    };

    /// <summary>Of each room of the router, the other rooms that it may use and the libraries that it may reach. The project's own files put them together.</summary>
    private static readonly Dictionary<string, (string[] Rooms, string[] Libraries)> Rooms = new()
    {
        ["Settings"] = ([], ["Mesh.Platform"]),
        ["State"] = (["Settings"], ["Mesh.Platform"]),
        // Keys, limits and errors follow what people decided. Routers share limits and sessions.
        ["Http"] = (["Settings", "State"], ["Mesh.Governance.Http"]),
        ["Workers"] = (["Settings", "State"], ["Mesh.Pools", "Mesh.Inference", "Mesh.Servers", "Mesh.Governance.Http"]),
        ["Detached"] = (["Settings", "State", "Http"], ["Mesh.Governance.Http"]),
        // A name of the hub is checked before it is stored.
        ["Protocols"] = (["Settings", "State", "Http", "Detached"], ["Mesh.Serving", "Mesh.Platform", "Mesh.Hub"]),
        ["Protocols/Grpc"] = (["Settings", "Http"], ["Mesh.Pools", "Mesh.Governance.Http"]),
        ["Features"] = (["Settings", "State", "Http"], ["Mesh.Serving", "Mesh.Governance.Http", "Mesh.Fieldprint", "Mesh.Memory", "Mesh.Mcp"]),
        ["Admin"] = (["Settings", "Http", "Protocols", "Features"], ["Mesh.Serving", "Mesh.Governance.Http", "Mesh.Hub", "Mesh.Diagnosis"]),
        ["Fleets"] = (["State", "Http"], ["Mesh.Pools", "Mesh.Governance.Http"]),
        // A machine's router has other stores than the home's.
        ["Local"] = (["Settings", "State", "Http", "Workers", "Protocols", "Features"], ["Mesh.Pools", "Mesh.Governance.Http"]),
        // The page gets the ensemble's settings and the models' short names as modules.
        ["Console"] = (["Http"], ["Mesh.Ensemble", "Mesh.Platform"]),
    };

    public static TheoryData<string> LibraryNames => [.. Libraries.Keys];

    private static IEnumerable<FolderUse> RouterUses => ProjectSource.Of("Router.Api").Uses.Where(use => use.From.Length > 0);

    [Theory, MemberData(nameof(LibraryNames))]
    public void A_library_references_only_what_the_table_allows(string library) => Assert.Empty(ReferencesOf(library).Except(Reach(Libraries[library])));

    [Fact]
    public void A_room_of_the_router_uses_only_the_rooms_that_the_table_allows() =>
        Assert.DoesNotContain(RouterUses, use => Top(use.To) != Top(use.From) && !RoomOf(use.From).Rooms.Contains(Top(use.To)));

    [Fact]
    public void A_room_of_the_router_uses_only_the_libraries_that_the_table_allows()
    {
        var libraries = Repository.Projects.Where(p => p.Layer is "libs" or "labs").Select(p => p.Name).OrderByDescending(name => name.Length).ToArray();
        Assert.Empty(
            from file in RouterFiles()
            let allowed = Reach(RoomOf(file.Path).Libraries)
            from line in file.Lines
            let library = libraries.FirstOrDefault(name => line.StartsWith($"using {name}.", StringComparison.Ordinal) || line == $"using {name};")
            where library is not null && !allowed.Contains(library)
            select $"{file.Path} uses {library}");
    }

    /// <summary>What they share lies above them: the files of <c>Features</c>, and <c>Reading</c> and <c>Writing</c> of the protocols.</summary>
    [Theory, InlineData("Features"), InlineData("Protocols")]
    public void No_feature_uses_another_and_no_protocol_does(string room) => Assert.DoesNotContain(RouterUses, use =>
        use.From.Split('/') is [var top, var from, ..] && use.To.Split('/') is [var other, var to and not ("Reading" or "Writing"), ..]
        && top == room && other == room && from != to);

    [Fact]
    public void Filters_and_workers_know_no_HTTP_request() => Assert.Empty(RouterFiles()
        .Where(file => Top(file.Path) == "Workers" || file.Lines.Any(line => line.Contains(": IAnswerFilter") || line.Contains(": IRoutingFilter")))
        .Where(file => file.Lines.Any(line => line.Contains("HttpContext", StringComparison.Ordinal))).Select(file => file.Path));

    [Theory, InlineData("Expert.Worker", "Mesh.Joining"), InlineData("Expert.Worker", "Mesh.Door")]
    [InlineData("Mesh.Joining", "Mesh.Gateway"), InlineData("Router.Api", "Mesh.Runner")]
    public void A_node_does_not_carry_the_job_of_another(string project, string library) => Assert.DoesNotContain(library, Reach([project]));

    [Fact]
    public void The_worker_has_only_its_actors_its_ports_and_its_three_ways_to_start() => Assert.Subset(
        new HashSet<string> { "", "Actors", "Child", "Fleets", "Hosting", "Streams" },
        ProjectSource.Of("Expert.Worker").Uses.SelectMany(use => new[] { use.From, use.To }).ToHashSet());

    [Fact]
    public void The_child_uses_no_actor() =>
        Assert.DoesNotContain(ProjectSource.Of("Expert.Worker").Uses, use => use is { From: "Child", To: "Actors" });

    [Fact]
    public void Only_the_Dapr_adapter_calls_the_actor_of_a_replica() => Assert.Equal(
        ["Workers/ActorExpertChannel.cs", "Workers/ActorRunner.cs", "Workers/ActorWorkers.cs", "Workers/Gateways/MachineRoutes.cs"],
        RouterFiles().Where(file => file.Lines.Any(line => line.Contains("ExpertActorContract.") && !line.Contains(".AppId")))
            .Select(file => file.Path).Order(StringComparer.Ordinal));

    [Fact]
    public void One_wrapper_calls_the_state_of_Dapr() => Assert.Equal(["State/DaprState.cs"], RouterFiles()
        .Where(file => file.Lines.Any(line => line.Contains(".GetStateA") || line.Contains("SaveStateAsync("))).Select(file => file.Path));

    [Fact]
    public void The_diagram_of_the_layers_has_every_library_and_only_references_that_exist()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "architecture.md"));
        var arrows = (
            from line in page.Split("flowchart TD")[1].Split("```")[0].Split('\n')
            where line.Contains("-->")
            let ends = line.Split("-->", StringSplitOptions.TrimEntries)
            from user in ends[0].Split(" & ")
            from used in ends[1].Split(" & ")
            select (From: $"Mesh.{user}", To: $"Mesh.{used}")).ToList();
        Assert.All(arrows, arrow => Assert.Contains(arrow.To, ReferencesOf(arrow.From)));
        Assert.Empty(Repository.Projects.Where(p => p is { Layer: "libs", References.Count: > 0 }).Select(p => p.Name)
            .Except(arrows.Select(arrow => arrow.From)));
    }

    private static string Top(string path) => path.Split('/')[0];

    private static (string[] Rooms, string[] Libraries) RoomOf(string path) =>
        Rooms.Where(room => $"{path}/".StartsWith($"{room.Key}/", StringComparison.Ordinal)).MaxBy(room => room.Key.Length).Value;

    private static IEnumerable<string> ReferencesOf(string project) =>
        Repository.Projects.Single(p => p.Name == project).References.Select(path => Path.GetFileNameWithoutExtension(path));

    private static HashSet<string> Reach(IEnumerable<string> libraries) => [.. libraries.SelectMany(library => Reach(ReferencesOf(library)).Append(library))];

    /// <summary>Those in its rooms.</summary>
    private static IEnumerable<(string Path, string[] Lines)> RouterFiles()
    {
        var root = Path.Combine(Repository.Root, "Router.Api");
        return Directory.GetFiles(root, "*.cs", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(root, file).Replace('\\', '/'))
            .Where(path => path.Contains('/') && Top(path) is not ("bin" or "obj")).Select(path => (path, File.ReadAllLines(Path.Combine(root, path))));
    }
}
