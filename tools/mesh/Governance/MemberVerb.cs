using System.CommandLine;
using Mesh.Governance.Operations;
using Mesh.Hosting.Keys;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Keys;
using Spectre.Console;

namespace Mesh.Tool.Governance;

/// <summary><c>mesh member</c>: who people are and what they may do. Every change is a proposal.</summary>
internal static class MemberVerb
{
    public static Command Create(Terminal terminal) => new("member", "Manage members.")
    {
        List(terminal), Add(terminal), SetRoles(terminal), Revoke(terminal), Rotate(terminal),
    };

    private static Command List(Terminal terminal)
    {
        var command = new Verb("list", "List members.", "mesh member list");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var raw = await client.GetAsync("governance/configuration", cancellationToken);
            var members = client.Read(raw, Mesh.Governance.GovernanceJson.Default.MeshConfiguration).Members;
            var table = Tables.Table("member", "roles", "key");
            foreach (var member in members)
                table.AddRow(Tables.Cells(member.Name, string.Join(", ", member.Roles).ToLowerInvariant(), member.Key));
            if (mesh.IsJson(arguments))
                terminal.Print(raw.GetProperty("members").GetRawText());
            else
                terminal.Out.Write(table);
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Add(Terminal terminal)
    {
        var (name, roles) = (Name(), Roles.Option());
        var key = new Option<string>("--key") { Description = "Public key.", Required = true, HelpName = "vkey" };
        var command = new Verb("add", "Propose a new member.", "mesh member add eve --key eve+1a2b3c4d+AQ... --role approver --reason 'joins the team'") { name, key, roles };
        ProposalFlow.Attach(command, terminal, context => Task.FromResult<Operation>(
            new AddMember(new(context.Arguments.GetValue(name)!, context.Arguments.GetValue(key)!, context.Arguments.GetValue(roles)!))), hasKeyAlias: false);
        return command;
    }

    private static Command SetRoles(Terminal terminal)
    {
        var (name, roles) = (Name(), Roles.Option());
        var command = new Verb("role", "Propose replacing a member's roles.", "mesh member role eve --role approver,oncall --reason 'takes the pager'") { name, roles };
        ProposalFlow.Attach(command, terminal, arguments => new SetRoles(arguments.GetValue(name)!, arguments.GetValue(roles)!));
        return command;
    }

    private static Command Revoke(Terminal terminal)
    {
        var name = Name();
        var command = new Verb("revoke", "Propose removing a member.", "mesh member revoke eve --reason 'left'") { name };
        ProposalFlow.Attach(command, terminal, arguments => new RevokeMember(arguments.GetValue(name)!));
        return command;
    }

    private static Command Rotate(Terminal terminal)
    {
        var name = Name();
        var key = new Option<string?>("--key") { Description = "Existing public key to use.", HelpName = "vkey" };
        var file = new Option<string?>("--new-key") { Description = "Key file to create. Default: NAME.key.next in the keys folder." };
        var command = new Verb("rotate", "Propose a new key for a member.", "mesh member rotate eve --reason 'a new laptop'") { name, key, file };
        var flow = new ProposalFlow(command, terminal, hasKeyAlias: false);
        command.Does(terminal, (arguments, cancellationToken) => flow.ProposeAsync(arguments, context =>
        {
            var (member, vkey, path) = (arguments.GetValue(name)!, arguments.GetValue(key), arguments.GetValue(file));
            if (vkey is not null && path is not null)
                throw ToolException.Usage("--key and --new-key cannot be used together.");
            if (vkey is not null)
                return Task.FromResult<Operation>(new RotateKey(member, vkey));
            path ??= flow.Keys.PathOf(arguments, member) + ".next";
            using var made = Keyring.LoadOrMake(member, path, isDryRun: context.IsDryRun);
            if (!context.IsDryRun)
                terminal.Say($"The new key is in {path}. Keep using the old key until the change takes effect.");
            return Task.FromResult<Operation>(new RotateKey(member, made.Verifier.Text));
        }, cancellationToken));
        return command;
    }

    private static Argument<string> Name() => new("name") { Description = "Member name." };
}
