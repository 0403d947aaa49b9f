using System.CommandLine;
using System.Security.Cryptography;
using Mesh.Governance.Acts;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Governance.Halts;

/// <summary><c>mesh resume</c>: two members who did not halt let the mesh go on, on one machine or by a note that is passed on.</summary>
internal static class ResumeVerb
{
    public static Command Create(Terminal terminal)
    {
        var halts = new Option<string[]?>("--halt") { Description = "Halt IDs or prefixes. Default: all.", AllowMultipleArgumentsPerToken = true, HelpName = "id" };
        var reason = new Option<string?>("--reason") { Description = "Why it is safe to resume." };
        var print = new Option<bool>("--print") { Description = "Print the signed note; send nothing." };
        var file = new Option<string?>("--note") { Description = "Add your signature to a printed note; - for stdin." };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        var command = new Verb("resume", "End a halt. Two members who did not halt must sign.",
            "mesh resume --reason 'the gate is back'\nmesh resume --as bob --as eve --reason 'the gate is back'\n"
            + "mesh resume --as bob --reason 'the gate is back' --print > resume.note; mesh resume --as eve --note resume.note")
        {
            halts, reason, print, file, yes,
        };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var owner = await keys.OwnerAsync(arguments, cancellationToken);
            var named = owner is null ? keys.LoadAll(arguments) : [];
            using var client = mesh.Open(arguments);
            var raw = await client.GetAsync("governance/status", cancellationToken);
            var status = client.Read(raw, AnswerJson.Default.StatusAnswer);
            var act = arguments.GetValue(file) is { } path ? SignedAct.Parse<ResumeOrder>(Files.ReadNote(path)) : SignedAct.Sign(new ResumeOrder(
                status.Mesh, Ids(arguments.GetValue(halts) ?? [], status.Halts), arguments.GetValue(reason)
                    ?? throw ToolException.Usage("A reason is required: --reason TEXT."), terminal.Now,
                RandomNumberGenerator.GetHexString(32, lowercase: true)));
            Show(terminal, act.Act, status);
            Reach.SayEffect(terminal, raw);
            var question = $"Sign as {(owner is null ? string.Join(" and ", named.Select(s => s.Name)) : "the owner")}?";
            if (mesh.IsInteractive(arguments) && !arguments.GetValue(yes) && !await terminal.ConfirmAsync(question, cancellationToken))
                throw new ToolException(ExitCode.Refused, "Nothing was signed.");
            var (code, isPrinted) = (ExitCode.Ok, arguments.GetValue(print));
            foreach (var order in owner is null || isPrinted || arguments.GetValue(file) is not null ? [act] : ByHalter(act.Act, status))
            {
                var ended = HaltsOf(order.Act, status);
                var signed = (owner?.Resumers(ended.Select(halt => halt.Requester)) ?? named).Aggregate(order,
                    (one, signer) => one.Note.IsSignedBy(signer.Verifier) ? one : one with { Note = one.Note.With(signer) });
                code = await FinishAsync(terminal, client, signed, status, isPrinted, mesh.IsJson(arguments), cancellationToken);
                if (code == ExitCode.Refused)
                    break;
                status = status with { Halts = [.. status.Halts.Except(ended)] };
            }
            return code;
        });
        return command;
    }

    /// <summary>If two of the owner's three members have halted, no two may sign one order for both halts.</summary>
    private static SignedAct<ResumeOrder>[] ByHalter(ResumeOrder order, StatusAnswer status) =>
        [.. HaltsOf(order, status).GroupBy(halt => halt.Requester, halt => halt.Id).Select(ids => SignedAct.Sign(order with { Halts = [.. ids] }))];

    private static HaltAnswer[] HaltsOf(ResumeOrder order, StatusAnswer status) => [.. status.Halts.Where(halt => order.Halts.Contains(halt.Id))];

    private static async Task<int> FinishAsync(Terminal terminal, GovernanceClient client, SignedAct<ResumeOrder> act, StatusAnswer status, bool isPrinted, bool isJson, CancellationToken cancellationToken)
    {
        string? missing = null;
        try
        {
            act.Verify([.. HaltsOf(act.Act, status).Select(h => h.Requester)], await client.ConfigurationAsync(cancellationToken));
        }
        catch (ActRefusedException refused)
        {
            missing = refused.Message;
        }
        if (isPrinted || missing is not null)
        {
            terminal.Out.Profile.Out.Writer.Write(act.Note.ToString());
            terminal.Say($"{missing ?? "The note has enough signatures."} Pass the note on: mesh resume --note FILE");
            return isPrinted ? ExitCode.Ok : ExitCode.Refused;
        }
        var answer = await client.PostNoteAsync("governance/resume", act.Note.ToString(), cancellationToken);
        terminal.Print(isJson ? answer.GetRawText() : act.Hash);
        var reach = Reach.Of(answer);
        reach.SayReached(terminal, "Resumed", status.Halts.Count > act.Act.Halts.Count ? " Other halts are still active. See `mesh status`." : "");
        return reach.SayUnreached(terminal, "They resume when governance reaches them. See `mesh status`.");
    }

    private static void Show(Terminal terminal, ResumeOrder order, StatusAnswer status)
    {
        foreach (var id in order.Halts)
            terminal.Say($"Ends {Plain.Short(id)}: {(status.Halts.FirstOrDefault(h => h.Id == id) is { } halt ? $"{halt.Requester}, \"{halt.Reason}\"" : "unknown halt")}");
        terminal.Say($"Reason: {order.Reason}");
    }

    private static string[] Ids(string[] named, IReadOnlyList<HaltAnswer> halts)
    {
        if (halts.Count == 0)
            throw new ToolException(ExitCode.Refused, "The mesh is not halted.");
        return named.Length == 0 ? [.. halts.Select(h => h.Id)] : [.. named.Select(text => Resolve(text, halts)).Distinct()];
    }

    private static string Resolve(string text, IReadOnlyList<HaltAnswer> halts) =>
        text.Length >= SignedProposals.LeastDigits && halts.Where(h => h.Id.StartsWith(text, StringComparison.Ordinal)).ToArray() is [var halt]
            ? halt.Id : throw ToolException.Usage($"'{Plain.Of(text)}' does not match exactly one active halt: {string.Join(", ", halts.Select(h => h.Id))}.");
}
