using System.CommandLine;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Governance.Tiers;
using Mesh.Hosting.Founding;
using Mesh.Hosting.Keys;
using Mesh.Ledger.Signing;
using Mesh.Tool.Governance.Changes;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Governance;

/// <summary><c>mesh init</c>: the trust root of a mesh and the key of its log, and with <c>--for</c> all that a deployment needs.</summary>
internal static class InitVerb
{
    private const string Example = """
        mesh init --for helm --mesh lab --out lab \
          --member ada=ada+1a2b3c4d+AQ...:admin,approver --member bob=bob+...:approver,oncall --member eve=eve+...:approver,deployer
        mesh init --mesh lab --out genesis \
          --member ada=ada+1a2b3c4d+AQ...:admin,approver --member bob=bob+...:approver,oncall --member eve=eve+...:approver,deployer \
          --node http://10.0.0.3:8090 --node router-1=router-1+...:router@http://10.0.0.1:8080 --node worker-1=worker-1+...:worker@http://10.0.0.2:8090 --node governance-1=governance-1+...:governance
        """;

    public static Command Create(Terminal terminal)
    {
        var platform = new Option<string?>("--for") { Description = "Also make all keys and secrets of a deployment. Running it again changes none." }
            .AcceptOnlyFromAmong(HelmValues.Platform, AzureParameters.Platform);
        var name = new Option<string>("--mesh") { Description = "Mesh name.", Required = true };
        var members = new Option<string[]>("--member") { Description = "Member with public key and roles.", Required = true, HelpName = "name=vkey:role,role" };
        var nodes = new Option<string[]>("--node")
        { Description = "Node with public key and kind, or a running node's address. Required without --for.", HelpName = "name=vkey:kind[@url]|url" };
        var fleets = new Option<string[]>("--fleet")
        {
            Description = "Fleet with its role, and a public key from `mesh fleet key`. With --for helm: the name of a fleet of workers, by default gpu.",
            HelpName = "router|worker=vkey",
        };
        var speakers = new Option<string[]>("--learning-member") { Description = "A router's member in training rounds. Default: local.", HelpName = "router=member" };
        var policy = new Option<string?>("--policy") { Description = "JSON file of policy overrides." };
        var output = new Option<string>("--out") { Description = "Folder for genesis.json and the keys.", Required = true };
        var command = new Verb("init", "Create a mesh's genesis and ledger key.", Example)
        { platform, name, members, nodes, fleets, speakers, policy, output };
        command.Validators.Add(given =>
        {
            if (given.GetResult(platform) is null && given.GetResult(nodes) is null)
                given.AddError("Option '--node' is required, or '--for helm' or '--for azure'.");
            if (given.GetResult(platform) is not null && (given.GetResult(nodes) ?? given.GetResult(speakers)) is not null)
                given.AddError("--for makes the nodes itself. Leave out --node and --learning-member.");
        });
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var configuration = new MeshConfiguration
            {
                Mesh = arguments.GetValue(name)!,
                Version = 1,
                Members = [.. arguments.GetValue(members)!.Select(Member)],
                Nodes = [],
                Policy = arguments.GetValue(policy) is { } file ? ProposePolicy.Read(file, new TierPolicy()) : new(),
            };
            var folder = Path.GetFullPath(arguments.GetValue(output)!);
            if (arguments.GetValue(platform) is { } target)
                Prepare(terminal, target, configuration, arguments.GetValue(fleets) ?? [], folder);
            else
                Write(terminal, folder, configuration with
                {
                    Nodes = (arguments.GetValue(speakers) ?? []).Aggregate<string, IReadOnlyList<MeshNode>>(
                        await RunningNodes.ReadAsync(terminal, arguments.GetValue(nodes)!, Node, cancellationToken), Speaking),
                    Fleets = arguments.GetValue(fleets) is [_, ..] given ? [.. given.Select(Fleet)] : null,
                });
            return ExitCode.Ok;
        });
        return command;
    }

    private static void Write(Terminal terminal, string folder, MeshConfiguration configuration)
    {
        GenesisCheck.Run(configuration);
        var (genesis, logKey) = (Path.Combine(folder, "genesis.json"), Path.Combine(folder, "log.key"));
        if (File.Exists(genesis))
            throw ToolException.Usage($"{genesis} already exists. A new genesis would create a different mesh.");
        using var log = SigningKey.Create(GenesisDocument.OriginOf(configuration.Mesh));
        Keyring.Save(log, logKey);
        GenesisFile.Write(genesis, new(configuration.Mesh, log.Verifier.Text, configuration));
        terminal.Print(log.Verifier.Text);
        terminal.Say($"Copy {genesis} to governance/genesis.json in every node's data folder. Copy {logKey}, which signs the ledger, beside it on governance nodes only.");
    }

    private static void Prepare(Terminal terminal, string platform, MeshConfiguration people, string[] fleets, string folder)
    {
        if (platform == AzureParameters.Platform && fleets.Length > 0)
            throw ToolException.Usage("On Azure the fleets are `routers` and `gpu`. Leave out --fleet.");
        var deployment = new DeploymentFolder(folder).Prepare(people, fleets, GenesisCheck.Run);
        terminal.Print(deployment.Genesis.Log);
        foreach (var key in deployment.KeysOutsideGenesis)
            terminal.Say($"The genesis lacks the fleet key {key}. It holds once a vote has passed: `mesh fleet add` or `mesh fleet add-key`.");
        terminal.Say($"Back up {folder}, and keep it secret. Your API key is in {Path.Combine(folder, DeploymentFolder.FirstApiKey)}.");
        var next = platform == HelmValues.Platform ? HelmValues.Write(folder, deployment) : AzureParameters.Write(folder, deployment);
        terminal.Say($"Next: {next}");
    }

    private static Member Member(string text) => Split(text) is var (name, key, rest) && Roles.TryParse(rest, out var roles)
        ? new(name, key, roles) : throw ToolException.Usage($"'{text}' is not a valid member: write name=vkey:role,role with roles of {Roles.All}.");

    private static Fleet Fleet(string text) => text.Split('=', 2) is [var role, var key]
        ? FleetVerb.Of(role, key) : throw ToolException.Usage("--fleet: write router=vkey or worker=vkey.");

    private static MeshNode[] Speaking(IReadOnlyList<MeshNode> nodes, string text) => text.Split('=') is [var router, var member] && nodes.Any(node => node.Name == router)
        ? [.. nodes.Select(node => node.Name == router ? node with { LearningMember = member } : node)]
        : throw ToolException.Usage($"--learning-member: write router=member with a router that --node names, not '{text}'.");

    private static MeshNode Node(string text)
    {
        var (name, key, rest) = Split(text) ?? default;
        var parts = rest?.Split('@', 2) ?? [""];
        return name is not null && key is not null && char.IsAsciiLetter(parts[0].FirstOrDefault()) && Enum.TryParse<NodeKind>(parts[0], ignoreCase: true, out var kind)
            ? new(name, key, kind, parts.ElementAtOrDefault(1))
            : throw ToolException.Usage($"'{text}' is not a valid node: write name=vkey:kind or name=vkey:kind@url with a kind of router, worker, governance.");
    }

    /// <summary>Base64 has '=' and no ':', names have neither, so the first '=' ends the name and the first ':' after it the key.</summary>
    private static (string Name, string Key, string End)? Split(string text)
    {
        var equals = text.IndexOf('=');
        var colon = equals < 0 ? -1 : text.IndexOf(':', equals);
        return colon < 0 ? null : (text[..equals], text[(equals + 1)..colon], text[(colon + 1)..]);
    }
}
