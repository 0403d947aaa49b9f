using System.CommandLine;
using Mesh.Governance;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Hosting.Keys;
using Mesh.Ledger.Signing;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Governance.Status;

namespace Mesh.Tool.Governance;

/// <summary><c>mesh fleet</c>: routers and workers that the platform scales. Every change is a proposal.</summary>
internal static class FleetVerb
{
    public static Command Create(Terminal terminal) => new("fleet", "Manage fleets of routers and workers.")
    {
        Key(terminal), List(terminal), Add(terminal), Revoke(terminal), AddKey(terminal), RemoveKey(terminal), Format(terminal),
    };

    /// <summary>A fleet with its key's name, whose replicas run this release.</summary>
    public static Fleet Of(string role, string key) => new(NameOf(key), role switch
    {
        "router" => NodeKind.Router,
        "worker" => NodeKind.Worker,
        _ => throw ToolException.Usage("A fleet's role must be router or worker."),
    }, [key], DataFormat.Current);

    private static Command Key(Terminal terminal)
    {
        var name = Name();
        var output = new Option<string>("--out") { Description = "Private key file to create.", Required = true, HelpName = "file" };
        var command = new Verb("key", "Create a fleet's key and print its public key.", "mesh fleet key routers --out routers.key") { name, output };
        command.Does(terminal, (arguments, _) =>
        {
            if (!Machine.IsName(arguments.GetValue(name)!))
                throw ToolException.Usage($"A fleet's name must be {Machine.NameRule}");
            using var key = Keyring.Make(arguments.GetValue(name)!);
            var path = Path.GetFullPath(arguments.GetValue(output)!);
            Keyring.Save(key, path);
            terminal.Print(key.Verifier.Text);
            terminal.Say($"The private key is in {path}. Give it only to the fleet's replicas, as Mesh__Fleet__KeyFile.");
            return Task.FromResult(ExitCode.Ok);
        });
        return command;
    }

    private static Command List(Terminal terminal)
    {
        var command = new Verb("list", "List fleets.", "mesh fleet list");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var raw = await client.GetAsync("governance/configuration?machines=false", cancellationToken);
            if (mesh.IsJson(arguments))
                terminal.Print(raw.TryGetProperty("fleets", out var listed) ? listed.GetRawText() : "[]");
            else if (client.Read(raw, GovernanceJson.Default.MeshConfiguration).Fleets is [_, ..] fleets)
                terminal.Out.Write(StatusView.Fleets(fleets));
            else
                terminal.Say($"This mesh has no fleets. `mesh fleet add` proposes one.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Add(Terminal terminal)
    {
        var (role, key) = (new Argument<string>("role") { Description = "What its replicas are." }.AcceptOnlyFromAmong("router", "worker"), PublicKey());
        var command = new Verb("add", "Propose a new fleet. It has its key's name.", "mesh fleet add worker gpus+1a2b3c4d+AQ... --reason 'scales to zero'")
        {
            role, key,
        };
        ProposalFlow.Attach(command, terminal, arguments => new AdmitFleet(Of(arguments.GetValue(role)!, arguments.GetValue(key)!)));
        return command;
    }

    private static Command Revoke(Terminal terminal)
    {
        var name = Name();
        var command = new Verb("revoke", "Propose ending all replicas of a fleet.", "mesh fleet revoke gpus --reason 'its key got out'") { name };
        ProposalFlow.Attach(command, terminal, arguments => new RevokeFleet(arguments.GetValue(name)!));
        return command;
    }

    private static Command AddKey(Terminal terminal) => OfKey(terminal, (name, key) => new AddFleetKey(name, key),
        new("add-key", "Propose a second key for a fleet. Both then hold.", "mesh fleet add-key gpus+5e6f7a8b+AQ... --reason 'the yearly change'"));

    private static Command RemoveKey(Terminal terminal) => OfKey(terminal, (name, key) => new RemoveFleetKey(name, key),
        new("remove-key", "Propose removing one of a fleet's two keys.", "mesh fleet remove-key gpus+1a2b3c4d+AQ... --reason 'no replica uses it'"));

    private static Verb OfKey(Terminal terminal, Func<string, string, Operation> make, Verb command)
    {
        var key = PublicKey();
        command.Arguments.Add(key);
        ProposalFlow.Attach(command, terminal, arguments => make(NameOf(arguments.GetValue(key)!), arguments.GetValue(key)!));
        return command;
    }

    private static Command Format(Terminal terminal)
    {
        var (name, format) = (Name(), new Argument<int>("format") { Description = "Highest data format that all its replicas read." });
        var command = new Verb("format", "Propose raising the format in a fleet's entry. It is only a note.",
            "mesh fleet format gpus 25 --reason 'all replicas are upgraded'")
        {
            name, format,
        };
        ProposalFlow.Attach(command, terminal, arguments => new SetFleetFormat(arguments.GetValue(name)!, arguments.GetValue(format)));
        return command;
    }

    /// <summary>The message does not repeat the text, which may be the private key.</summary>
    private static string NameOf(string key)
    {
        try
        {
            return VerifierKey.Parse(key).Name;
        }
        catch (FormatException)
        {
            throw ToolException.Usage("That is not a fleet's public key. Give the line that `mesh fleet key` printed.");
        }
    }

    private static Argument<string> Name() => new("name") { Description = "Fleet name." };

    private static Argument<string> PublicKey() => new("vkey") { Description = "Public key, from `mesh fleet key`." };
}
