using System.CommandLine;
using System.Security.Cryptography;
using Mesh.Governance.Acts;
using Mesh.Governance.State;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Changes;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Governance;

/// <summary><c>mesh override</c>: one member answers for one use of a quarantined value.</summary>
internal static class OverrideVerb
{
    public static Command Create(Terminal terminal)
    {
        var reason = new Option<string>("--reason") { Description = "Reason, shown with the answer.", Required = true };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        var command = new Verb("override", "Sign a mesh.override that allows a blocked value once.",
            "mesh override 185f8db32271fe25f561a6fc938b2e264306ec304eda518007d1764826381969 --reason 'I read it, it is harmless'");
        var value = new Values(command);
        command.Options.Add(reason);
        command.Options.Add(yes);
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var hash = value.Read(arguments);
            using var key = (await keys.OwnerAsync(arguments, cancellationToken))?.Key() ?? keys.Load(arguments);
            using var client = mesh.Open(arguments);
            var configuration = await client.ConfigurationAsync(cancellationToken);
            var question = $"Allow one use of the blocked value {hash[..12]} as {key.Name}?";
            if (mesh.IsInteractive(arguments) && !arguments.GetValue(yes) && !await terminal.ConfirmAsync(question, cancellationToken))
                throw new ToolException(ExitCode.Refused, "Nothing was signed.");
            var nonce = RandomNumberGenerator.GetHexString(32, lowercase: true);
            var act = SignedAct.Sign(new ValueOverride(configuration.Mesh, key.Name, hash, arguments.GetValue(reason)!, terminal.Now, nonce), key);
            var answer = await client.PostNoteAsync("governance/overrides", act.Note.ToString(), cancellationToken);
            terminal.Print(mesh.IsJson(arguments) ? answer.GetRawText() : EntryIds.Override(act.Hash));
            return ExitCode.Ok;
        });
        return command;
    }
}
