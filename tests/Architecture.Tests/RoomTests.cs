using System.Text.RegularExpressions;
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
        ["Mesh.Documents"] = ["Mesh.Platform"],
        ["Mesh.Mcp"] = ["Mesh.Platform"],
        ["Mesh.Ledger"] = ["Mesh.Platform"],
        ["Mesh.Servers"] = ["Mesh.Platform"],
        ["Mesh.Tunnels"] = ["Mesh.Runner", "Mesh.Servers", "Mesh.Governance.Http"],
        ["Mesh.Runner.Http"] = ["Mesh.Tunnels", "Mesh.Fieldprint"],
        ["Mesh.Splitting"] = ["Mesh.Runner.Http"],
        ["Mesh.Gateway"] = ["Mesh.Tunnels", "ServiceDefaults"],
        ["Mesh.Door"] = ["Mesh.Governance.Http", "ServiceDefaults"],
        ["Mesh.Joining"] = ["Mesh.Door", "Mesh.Splitting", "Mesh.Hosting"],
        ["Mesh.Doctor"] = ["Mesh.Joining"],
        ["Mesh.Evaluation"] = ["Mesh.Serving", "Mesh.Inference", "Mesh.Governance", "Mesh.Fieldprint"],
        ["Mesh.Store"] = ["ServiceDefaults"],
        ["Mesh.Workers"] = ["Mesh.Store", "Mesh.Pools", "Mesh.Inference", "Mesh.Servers", "Mesh.Governance.Http"],
        ["Mesh.Accounts"] = ["Mesh.Store", "Mesh.Serving", "Mesh.Governance.Http"],
        ["Mesh.Features"] = ["Mesh.Accounts", "Mesh.Diagnosis", "Mesh.Documents", "Mesh.Fieldprint", "Mesh.Hub", "Mesh.Mcp", "Mesh.Memory"],
        ["Mesh.Console"] = ["Mesh.Ensemble", "Mesh.Platform"],
    };

    /// <summary>Of each folder of the router's host, the others that it may use. The project's own files put them together.</summary>
    private static readonly Dictionary<string, string[]> Rooms = new()
    {
        ["Http"] = [],
        ["Detached"] = ["Http"],
        ["Protocols"] = ["Http", "Detached"],
        ["Features"] = ["Http"],
        ["Admin"] = ["Http", "Protocols", "Features"],
        ["Fleets"] = ["Http"],
        ["Local"] = ["Http"],
        ["Console"] = ["Http"],
    };

    /// <summary>The features that others are built on, and those that are built on others.</summary>
    private static readonly string[] LowerFeatures = ["Apps", "Encoders"], UpperFeatures = ["Status", "Embeddings", "Imports", "Batches"];

    public static TheoryData<string> LibraryNames => [.. Libraries.Keys];

    private static IEnumerable<FolderUse> RouterUses => ProjectSource.Of("Router.Api").Uses.Where(use => use.From.Length > 0);

    [Theory, MemberData(nameof(LibraryNames))]
    public void A_library_references_only_what_the_table_allows(string library) => Assert.Empty(ReferencesOf(library).Except(Reach(Libraries[library])));

    [Fact]
    public void A_room_of_the_router_uses_only_the_rooms_that_the_table_allows() =>
        Assert.DoesNotContain(RouterUses, use => Top(use.To) != Top(use.From) && !Rooms[Top(use.From)].Contains(Top(use.To)));

    /// <summary>What they share lies above them: the files of <c>Features</c>, and <c>Reading</c> and <c>Writing</c> of the protocols.</summary>
    [Theory, InlineData("Features"), InlineData("Protocols")]
    public void No_feature_uses_another_and_no_protocol_does(string room) => Assert.DoesNotContain(RouterUses, use =>
        use.From.Split('/') is [var top, var from, ..] && use.To.Split('/') is [var other, var to and not ("Reading" or "Writing"), ..]
        && top == room && other == room && from != to);

    [Fact]
    public void In_the_library_no_feature_uses_another() => Assert.DoesNotContain(ProjectSource.Of("Mesh.Features").Uses, use =>
        Top(use.From) is { Length: > 0 } from && Top(use.To) is { Length: > 0 } to && from != to
        && !LowerFeatures.Contains(to) && !UpperFeatures.Contains(from));

    [Theory, InlineData("Mesh.Serving"), InlineData("Mesh.Store"), InlineData("Mesh.Accounts"), InlineData("Mesh.Features")]
    [InlineData("Mesh.Workers"), InlineData("Mesh.Console")]
    public void Nothing_below_the_protocols_knows_an_HTTP_request(string library) =>
        Assert.Empty(FilesWith($"libs/{library}", @"HttpContext|\bHttp(Request|Response)\b|\bRequestDelegate\b"));

    [Fact]
    public void The_host_forges_no_request_and_hides_none_in_the_flow_of_execution() =>
        Assert.Empty(FilesWith("Router.Api", "DefaultHttpContext|HttpContextAccessor|AsyncLocal"));

    [Theory, InlineData("Expert.Worker", "Mesh.Joining"), InlineData("Expert.Worker", "Mesh.Door")]
    [InlineData("Mesh.Joining", "Mesh.Gateway"), InlineData("Router.Api", "Mesh.Runner")]
    public void A_node_does_not_carry_the_job_of_another(string project, string library) => Assert.DoesNotContain(library, Reach([project]));

    /// <summary>The router's program has a command for keys, and AppHost shares the options of <c>mesh serve</c>.</summary>
    [Fact]
    public void No_library_draws_on_a_terminal_and_only_two_parse_a_command_line()
    {
        Assert.All(["libs", "labs"], folder => Assert.Empty(FilesWith(folder, @"\bSpectre\.Console")));
        Assert.Equal(["Mesh.Accounts", "Mesh.Hosting"], Repository.Projects
            .Where(p => p.Layer is "libs" or "labs" && p.Packages.Any(package => package is "System.CommandLine" or "Spectre.Console"))
            .Select(p => p.Name));
    }

    [Theory, InlineData("Mesh.Evaluation"), InlineData("Mesh.Doctor"), InlineData("Mesh.Joining")]
    public void A_library_of_the_command_reads_no_options(string library) => Assert.Empty(FilesWith($"libs/{library}", @"System\.CommandLine"));

    [Fact]
    public void An_evaluation_neither_prints_nor_speaks_HTTP() => Assert.Empty(FilesWith("libs/Mesh.Evaluation", @"\bConsole\.|HttpClient"));

    [Theory, InlineData("mesh"), InlineData("Router.Api"), InlineData("Expert.Worker")]
    public void A_program_hides_the_labs_from_its_compiler(string program) => Assert.Matches(
        @"<Import Project=""[./]+labs/Labs\.targets""",
        File.ReadAllText(Path.Combine(Repository.Root, Repository.Projects.Single(p => p.Name == program).Path)));

    /// <summary>The compiler cannot tell that a lab is missing. The other labs come with <c>Labs.targets</c>.</summary>
    [Fact]
    public void The_command_ships_the_simulator() => Assert.Contains("Mesh.Simulation", ReferencesOf("mesh"));

    [Fact]
    public void The_worker_has_only_its_actors_its_ports_and_its_three_ways_to_start() => Assert.Subset(
        new HashSet<string> { "", "Actors", "Child", "Fleets", "Hosting", "Streams" },
        ProjectSource.Of("Expert.Worker").Uses.SelectMany(use => new[] { use.From, use.To }).ToHashSet());

    [Fact]
    public void The_child_uses_no_actor() =>
        Assert.DoesNotContain(ProjectSource.Of("Expert.Worker").Uses, use => use is { From: "Child", To: "Actors" });

    [Fact]
    public void Only_the_Dapr_adapter_calls_the_actor_of_a_replica() => Assert.Equal(
        ["ActorExpertChannel.cs", "ActorRunner.cs", "ActorWorkers.cs", "Gateways/MachineRoutes.cs"],
        FilesWith("libs/Mesh.Workers", @"ExpertActorContract\.(?!AppId)"));

    [Fact]
    public void One_wrapper_calls_the_state_of_Dapr() => Assert.Equal(["DaprState.cs"],
        new[] { "Router.Api", "libs/Mesh.Store", "libs/Mesh.Accounts", "libs/Mesh.Features", "libs/Mesh.Workers" }
            .SelectMany(folder => FilesWith(folder, @"\.GetStateA|SaveStateAsync\(")));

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
        Assert.Empty(Repository.Projects.Where(p => p.Layer == "libs" && p.References.Any(path => path.StartsWith("libs/", StringComparison.Ordinal)))
            .Select(p => p.Name)
            .Except(arrows.Select(arrow => arrow.From)));
    }

    private static string Top(string path) => path.Split('/')[0];

    private static IEnumerable<string> ReferencesOf(string project) =>
        Repository.Projects.Single(p => p.Name == project).References.Select(path => Path.GetFileNameWithoutExtension(path));

    private static HashSet<string> Reach(IEnumerable<string> libraries) => [.. libraries.SelectMany(library => Reach(ReferencesOf(library)).Append(library))];

    private static IEnumerable<string> FilesWith(string folder, string pattern)
    {
        var root = Path.Combine(Repository.Root, folder);
        return Directory.GetFiles(root, "*.cs", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(root, file).Replace('\\', '/'))
            .Where(path => Top(path) is not ("bin" or "obj") && Regex.IsMatch(File.ReadAllText(Path.Combine(root, path)), pattern))
            .Order(StringComparer.Ordinal);
    }
}
