using System.CommandLine;
using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Machines;

/// <summary><c>mesh pair</c>: lists the machines that knock, and invites or refuses the one that shows some digits.</summary>
internal static class PairVerb
{
    private const string Rename = "On that machine, choose another name with `mesh join --name NAME`.";
    private const int InvitationSeconds = 3600;

    public static Command Create(Terminal terminal)
    {
        var digits = new Argument<string?>("digits") { Description = "The six digits that the machine shows. Default: list the machines.", Arity = ArgumentArity.ZeroOrOne };
        var own = new Option<bool>("--own") { Description = "Trust the machine as your own. Default: ask; in a script, no." };
        var mayAsk = new Option<bool>("--may-ask") { Description = "Let programs on an untrusted machine ask the mesh. Own machines always may." };
        var refuse = new Option<bool>("--refuse") { Description = "Turn the machine away." };
        var command = new Verb("pair", "List the machines that ask to join, or confirm one.", "mesh pair\nmesh pair 492817 --own") { digits, own, mayAsk, refuse };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var (typed, isOwn, asks, refuses) = (arguments.GetValue(digits), arguments.GetValue(own), arguments.GetValue(mayAsk), arguments.GetValue(refuse));
            if (typed is null ? isOwn || asks || refuses : typed.Length != 6 || !typed.All(char.IsAsciiDigit))
                throw ToolException.Usage("Give the six digits that the machine shows, as in `mesh pair 492817`.");
            if (refuses && (isOwn || asks))
                throw ToolException.Usage("--refuse cannot be combined with --own or --may-ask.");
            using var client = mesh.Open(arguments);
            var pairing = await client.GetAsync("governance/pairing", PairingJson.Default.PairingView, cancellationToken);
            if (typed is null)
                return List(terminal, pairing, mesh.IsJson(arguments));
            var knock = Find(pairing, typed);
            var configuration = await client.ConfigurationAsync(cancellationToken);
            using var key = keys.LoadWith(arguments, configuration, Role.Admin);
            if (refuses)
            {
                var refusal = SignedAct.Sign(new KnockRefusal(configuration.Mesh, key.Name, knock.Id), key);
                await client.PostNoteAsync("governance/pairing/refusals", refusal.Note.ToString(), cancellationToken);
            }
            else
            {
                if (!knock.Replaces)
                    await CheckNameAsync(client, knock.Machine, Rename, cancellationToken);
                if (!asks && arguments.GetResult(own) is not { Implicit: false } && mesh.IsInteractive(arguments))
                {
                    (isOwn, asks) = await AskWhoseAsync(terminal, knock, cancellationToken);
                    // A person may take longer than the machine waits.
                    pairing = await client.GetAsync("governance/pairing", PairingJson.Default.PairingView, cancellationToken);
                    knock = pairing.Knocks.FirstOrDefault(waiting => waiting.Id == knock.Id)
                        ?? throw new ToolException(ExitCode.Refused, $"{knock.Machine} no longer waits. Run `mesh join` there again.");
                }
                if (knock.Replaces)
                {
                    var revocation = SignedAct.Sign(new MachineRevocation(
                        configuration.Mesh, key.Name, knock.Machine, Resignation.Reason, terminal.Now, PairingDigits.NewNonce()), key);
                    await client.PostNoteAsync("governance/machines/revocations", revocation.Note.ToString(), cancellationToken);
                }
                var invitation = new Invitation(configuration.Mesh, key.Name, knock.Machine, knock.Key, terminal.Now, terminal.Now + InvitationSeconds, isOwn)
                {
                    MayAsk = asks && !isOwn,
                };
                await client.PostNoteAsync("governance/machines/invitations", SignedAct.Sign(invitation, key).Note.ToString(), cancellationToken);
            }
            terminal.Print(mesh.IsJson(arguments) ? JsonSerializer.Serialize(knock, PairingJson.Default.KnockView)
                : refuses ? $"{knock.Machine} is refused."
                : isOwn ? $"{knock.Machine} joins as your own machine."
                : $"{knock.Machine} joins as an untrusted machine. Its owner can read the prompts that it answers.");
            if (!refuses && isOwn && !mesh.IsJson(arguments))
                terminal.Say($"It is a user of its own. To share your memories and chats with it: mesh users join {knock.Machine} local");
            if (!refuses && !isOwn && !asks && !mesh.IsJson(arguments))
                terminal.Say($"It gets none of your private models, and its programs cannot ask the mesh. {HowToChange(knock)}");
            return ExitCode.Ok;
        });
        return command;
    }

    internal static async Task<(bool IsOwn, bool MayAsk)> AskWhoseAsync(
        Terminal terminal, KnockView knock, CancellationToken cancellationToken)
    {
        terminal.Say($"Whose machine is {knock.Machine} at {knock.From}?");
        terminal.Say($"1. Mine. It gets the mesh's models, and its programs can ask the mesh.");
        terminal.Say($"2. Someone else's. It is untrusted, and only answers.");
        terminal.Say($"3. Someone else's. It is untrusted, but its programs can ask the mesh.");
        while (true)
            if (await terminal.AskAsync("Which one (1 to 3)?", cancellationToken) is ("1" or "2" or "3") and var answer)
                return (answer == "1", answer == "3");
    }

    private static string HowToChange(KnockView knock) => $"To change how it is trusted, run `mesh revoke {knock.Machine}` here "
        + "and `mesh join` there. Then confirm the new digits, with --own if it is yours.";

    private static int List(Terminal terminal, PairingView pairing, bool isJson)
    {
        if (isJson)
            terminal.Print(JsonSerializer.Serialize(pairing, PairingJson.Default.PairingView));
        else if (pairing.Knocks.Count == 0)
            terminal.Say($"{(pairing.Lan ? "No machine asks to join. Run `mesh join` on the other machine." : PairingView.Off)}");
        else
        {
            foreach (var knock in pairing.Knocks)
                terminal.Print($"{knock.Digits}  {knock.Machine} at {knock.From}");
            terminal.Say($"If the machine shows the same digits, run `mesh pair DIGITS`. Add --own if it is yours.");
        }
        return ExitCode.Ok;
    }

    private static KnockView Find(PairingView pairing, string digits) => pairing.Knocks.Where(knock => knock.Digits == digits).ToArray() switch
    {
        [var only] => only,
        [] when pairing.Confirmed.LastOrDefault(knock => knock.Digits == digits) is { } done =>
            throw new ToolException(ExitCode.Refused, $"{done.Machine} was already confirmed with these digits. {HowToChange(done)}"),
        [] => throw new ToolException(ExitCode.Refused, !pairing.Lan ? PairingView.Off
            : $"No machine asks with the digits {digits}. If yours still waits with them, stop it: it has reached another mesh, or somebody is in between."),
        _ => throw new ToolException(ExitCode.Refused, "Several machines have these digits. Run `mesh join` again on yours."),
    };

    /// <summary>A machine replaces nobody's expert, so it would join and never be asked.</summary>
    public static async Task CheckNameAsync(GovernanceClient client, string machine, string advice, CancellationToken cancellationToken)
    {
        var experts = (await client.GetAsync($"mesh/experts?only={Uri.EscapeDataString(machine)}", AnswerJson.Default.ExpertsAnswer, cancellationToken)).Experts;
        if (experts.Any(expert => expert.IsCalled(machine)))
            throw new ToolException(ExitCode.Refused, $"The mesh already has an expert '{machine}'. {advice}");
        if (await Chat.ChatModel.ListedAsync(client, machine, cancellationToken) is not null)
            throw new ToolException(ExitCode.Refused, $"The mesh already has a model '{machine}'. {advice}");
    }
}
