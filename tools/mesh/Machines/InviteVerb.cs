using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Machines;

/// <summary><c>mesh invite</c>: a token that lets one machine join, once.</summary>
internal static class InviteVerb
{
    private static readonly TimeSpan DefaultValidity = TimeSpan.FromHours(1);

    public static Command Create(Terminal terminal)
    {
        var name = new Option<string>("--name") { Description = "Machine name.", Required = true };
        var expires = new Option<TimeSpan?>("--expires") { Description = "Token lifetime. Default: 1h.", CustomParser = Durations.Parse, HelpName = "time" };
        var own = new Option<bool>("--own") { Description = "Trust the machine as your own." };
        var mayAsk = new Option<bool>("--may-ask") { Description = "Let programs on an untrusted machine ask the mesh. Own machines always may." };
        var command = new Verb("invite", "Create a token for one machine to join.", "mesh invite --name sam") { name, expires, own, mayAsk };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var configuration = await client.ConfigurationAsync(cancellationToken);
            using var key = keys.LoadWith(arguments, configuration, Role.Admin);
            var (machine, seed) = (arguments.GetValue(name)!, RandomNumberGenerator.GetBytes(32));
            var known = client.Read(await client.GetAsync($"governance/machines?name={Uri.EscapeDataString(machine)}", cancellationToken), AnswerJson.Default.MachinesAnswer);
            if (known.Gateways.Count == 0)
                throw new ToolException(ExitCode.Refused,
                    "This mesh has no gateway for machines to join. Start it with --lan, or with Mesh__Gateway__Address set to an address that the other machine can reach."
                    + " If you have just done so, try again in a few seconds.");
            if (known.Machines.All(m => m.Name != machine))
                await PairVerb.CheckNameAsync(client, machine, "Give the machine another name.", cancellationToken);
            var until = terminal.Now + (long)(arguments.GetValue(expires) ?? DefaultValidity).TotalSeconds;
            var invitation = new Invitation(configuration.Mesh, key.Name, machine, KeyOf(machine, seed), terminal.Now, until, arguments.GetValue(own));
            var signed = SignedAct.Sign(invitation with { MayAsk = arguments.GetValue(mayAsk) && !invitation.Own }, key);
            try
            {
                await client.PostNoteAsync("governance/machines/invitations", signed.Note.ToString(), cancellationToken);
            }
            catch (ToolException waiting) when (waiting.Reason == "quorum_unavailable")
            {
                terminal.Say($"{waiting.Message} The token works from then on.");
            }
            var token = new JoinToken(configuration.Mesh, machine, known.Authority, signed.Hash, seed, [.. known.Gateways.Select(g => g.Address)]).ToString();
            terminal.Print(mesh.IsJson(arguments) ? JsonSerializer.Serialize(new(token, machine, until), AnswerJson.Default.InvitationAnswer) : token);
            var lifetime = Durations.Text(TimeSpan.FromSeconds(until - terminal.Now));
            var models = invitation.Own || signed.Act.MayAsk ? "" : " --models PATH";
            terminal.Say($"On the other machine: mesh join TOKEN{models}. The token works once, for {lifetime}. Anyone who has it can join.");
            if (!arguments.GetValue(own))
                terminal.Say($"The owner of that machine can read the prompts that it answers.");
            if (known.Gateways.All(g => IsHere(g.Address)))
                terminal.Say($"The gateways listen only on this machine. Set Mesh__Gateway__Address so that others can reach them.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static string KeyOf(string machine, byte[] seed)
    {
        try
        {
            using var key = SigningKey.FromSeed(machine, seed);
            return key.Verifier.Text;
        }
        catch (FormatException)
        {
            throw ToolException.Usage($"'{Plain.Of(machine)}' is not a valid machine name: {Machine.NameRule}");
        }
    }

    private static bool IsHere(string address) => Uri.TryCreate($"https://{address}", UriKind.Absolute, out var url) && url.IsLoopback;
}
