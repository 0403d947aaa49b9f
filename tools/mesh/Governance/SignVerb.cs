using System.CommandLine;
using System.Security.Cryptography;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Changes;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Governance;

/// <summary><c>mesh sign</c>: a signer vouches for an artifact.</summary>
internal static class SignVerb
{
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "Gate file." };
        var name = new Option<string?>("--mesh") { Description = "Mesh name. Default: from the genesis or router." };
        var command = new Verb("sign", "Sign a gate file.", "mesh sign models/gate.json --as sam > gate.note") { file, name };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var bytes = GateFiles.Read(arguments.GetValue(file)!);
            var owner = await keys.OwnerAsync(arguments, cancellationToken);
            using var key = owner is null ? keys.Load(arguments) : keys.LoadWith(arguments, owner.Configuration, Role.Signer);
            if (owner?.Configuration.Find(key.Name)?.Has(Role.Signer) == false)
                throw ToolException.Usage("Choose a member with the role signer with --as. A development mesh has none until `mesh member add`.");
            var of = await MeshNames.FindAsync(arguments.GetValue(name), mesh, arguments, cancellationToken);
            terminal.Out.Profile.Out.Writer.Write(SignedAct.Sign(new ArtifactStatement(of, Convert.ToHexStringLower(SHA256.HashData(bytes))), key).Note.ToString());
            return ExitCode.Ok;
        });
        return command;
    }
}
