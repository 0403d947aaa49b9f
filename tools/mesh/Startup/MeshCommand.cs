using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Mesh.Tool.Answers;
using Mesh.Tool.Background;
using Mesh.Tool.Backups;
using Mesh.Tool.Browser;
using Mesh.Tool.Conversations;
using Mesh.Tool.Doctor;
using Mesh.Tool.Eval;
using Mesh.Tool.Fieldprint;
using Mesh.Tool.Governance;
using Mesh.Tool.Governance.Changes;
using Mesh.Tool.Governance.Checks;
using Mesh.Tool.Governance.Halts;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Governance.Status;
using Mesh.Tool.Keys;
using Mesh.Tool.Launching;
using Mesh.Tool.Learning;
using Mesh.Tool.Ledger;
using Mesh.Tool.Machines;
using Mesh.Tool.Memories;
using Mesh.Tool.Models;
using Mesh.Tool.Parsing;
using Mesh.Tool.PromptCache;
using Mesh.Tool.Pulling;
using Mesh.Tool.Requests;
using Mesh.Tool.SelfPrompt;
using Mesh.Tool.Serve;
using Mesh.Tool.Simulate;
using Mesh.Tool.Texts;
using Mesh.Tool.Training;

namespace Mesh.Tool.Startup;

/// <summary>The command line as a whole.</summary>
internal static class MeshCommand
{
    public static RootCommand Create(Terminal terminal) => RootOf(
        [
            RunVerb.Create(terminal), PullVerb.Create(terminal), ListVerb.Create(terminal), PsVerb.Create(terminal),
            StopVerb.Create(terminal), RemoveVerb.Create(terminal), ServeVerb.Create(terminal), DownVerb.Create(terminal),
            new CreateVerb(terminal).Create(),
            SearchVerb.Create(terminal), LeaveVerb.Create(terminal), LaunchVerb.Create(terminal),
            ChatVerb.Create(terminal), RememberVerb.Create(terminal), Documents.DocsVerb.Create(terminal), DoctorVerb.Create(terminal),
            OpenVerb.Create(terminal), RequestsVerb.Create(terminal), WhyVerb.Create(terminal), Batches.BatchVerb.Create(terminal),
            InitVerb.Create(terminal), KeysVerb.Create(terminal), SignVerb.Create(terminal), MemberVerb.Create(terminal),
            ProposeVerb.Create(terminal), WaitingVerb.Create(terminal), ShowVerb.Create(terminal), VoteVerb.Approve(terminal), VoteVerb.Reject(terminal), WithdrawVerb.Create(terminal),
            StatusVerb.Create(terminal), PhaseVerb.Create(terminal), HaltVerb.Create(terminal), ResumeVerb.Create(terminal), OverrideVerb.Create(terminal), LedgerVerb.Create(terminal),
            InviteVerb.Create(terminal), JoinVerb.Create(terminal), PairVerb.Create(terminal), MachinesVerb.Create(terminal), RevokeVerb.Create(terminal),
            FleetVerb.Create(terminal), ChecksVerb.Create(terminal), Notifications.NotifyVerb.Create(terminal),
            LendVerb.Create(terminal), UsageVerb.Create(terminal), Users.UsersVerb.Create(terminal), Mcp.McpVerb.Create(terminal),
            SelfPromptVerb.Create(terminal), ExpertsVerb.Create(terminal), Downloads.ModelsVerb.Create(terminal),
            ApiKeysVerb.Create(terminal), UpVerb.Create(terminal), Services.ServiceVerb.Create(terminal),
            BackupVerb.Create(terminal), RestoreVerb.Create(terminal), CacheVerb.Create(terminal),
            SimulateVerb.Create(terminal), FieldprintVerb.Create(terminal), ReceiptVerb.Create(terminal),
            EvalVerb.Create(terminal, AnswersVerb.Create(terminal)), TrainVerb.Create(terminal), LearnVerb.Create(terminal),
        ]);

    private static RootCommand RootOf(Command[] commands)
    {
        var root = new RootCommand("Run, govern and evaluate a mesh of language models.");
        Array.ForEach(commands, root.Subcommands.Add);
        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithExample((HelpAction)help.Action!);
        Numbers.ReadIn(root);
        return root;
    }

    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, InvocationConfiguration configuration, CancellationToken cancellationToken = default)
    {
        if (arguments.Count == 0)
        {
            Overview.WriteEveryday(Create(terminal), configuration.Output);
            return ExitCode.Ok;
        }
        if (new ArgumentFiles(words => Parse(words, terminal, TextWriter.Null), configuration.Error).Expand(arguments) is not { } expanded)
            return ExitCode.Usage;
        var parsed = Parse(expanded, terminal, configuration.Error);
        if (parsed.Errors.Count > 0 && parsed.Action is ParseErrorAction && WrongArguments.Report(parsed, configuration.Error))
            return ExitCode.Usage;
        if (parsed.CommandResult.Command is Verb { HandlesInterrupt: true })
            configuration.ProcessTerminationTimeout = null;
        var code = await parsed.InvokeAsync(configuration, cancellationToken);
        return parsed.Errors.Count > 0 && parsed.Action is ParseErrorAction ? ExitCode.Usage : code;
    }

    internal static ParseResult Parse(IReadOnlyList<string> arguments, Terminal terminal, TextWriter notes)
    {
        // Building all commands loads most assemblies, which takes longer than these commands do.
        var first = arguments.Count > 0 ? arguments[0] : null;
        var root = first switch
        {
            "run" => RootOf([RunVerb.Create(terminal)]),
            ListVerb.Name or ListVerb.Alias => RootOf([ListVerb.Create(terminal)]),
            LaunchVerb.Name => RootOf([LaunchVerb.Create(terminal)]),
            "ps" => RootOf([PsVerb.Create(terminal)]),
            _ => Create(terminal),
        };
        var isChat = first is "run" or "chat";
        var words = isChat ? PromptWords.Separate(arguments, root, notes)
            : first == LaunchVerb.Name ? LaunchWords.Separate(arguments, root)
            : RememberVerb.WithDefaultCommand(arguments, root);
        // The parser would take every word with @ for a file, also "@sam is on call.".
        return root.Parse(words, new() { ResponseFileTokenReplacer = null, EnablePosixBundling = !isChat });
    }
}
