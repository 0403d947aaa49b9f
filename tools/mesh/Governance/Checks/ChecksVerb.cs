using System.CommandLine;
using Mesh.Governance.Checks;
using Mesh.Governance.Operations;
using Mesh.Ledger.Artifacts;
using Mesh.Platform.Entries;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Governance.Checks;

/// <summary><c>mesh checks</c>: the members' own questions, on which every change to answers is tried.</summary>
internal static class ChecksVerb
{
    private const string SetsPath = "governance/checks";
    private const int MaxFileBytes = 16 << 20, MaxName = 64;

    private static readonly EntryForm Form =
        new("check", ["accept", "answer", "answers", "expected"], """{"question": "What is 17 + 25?", "accept": ["42"]}""");

    public static Command Create(Terminal terminal) =>
        new("checks", "Manage the questions on which changes are tried.") { Add(terminal), List(terminal), Remove(terminal) };

    private static Command Add(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "JSON Lines or CSV with question and accept. - is standard input." };
        var name = new Option<string?>("--name") { Description = "Name of the set. Default: the file's." };
        var command = new Verb("add", "Add questions with their accepted answers. It needs no vote.", "mesh checks add support.csv") { file, name };
        var flow = new ProposalFlow(command, terminal) { DefaultReason = "Changes shall not make these answers wrong." };
        command.Does(terminal, (arguments, cancellationToken) =>
        {
            var path = arguments.GetValue(file)!;
            var checks = EntryFile.Read(path, terminal.Streams, MaxFileBytes, Form, CheckOf);
            var bytes = CheckFile.Write(checks);
            if (checks.Count > CheckFile.MaxQuestions || bytes.Length > ArtifactStore.MostBytes)
                throw ToolException.Usage($"'{path}' has {checks.Count} checks of {bytes.Length} bytes in all. "
                    + $"The limits are {CheckFile.MaxQuestions} checks and {ArtifactStore.MostBytes} bytes.");
            var called = arguments.GetValue(name) ?? (path == "-" ? "checks" : CheckReport.Cut(Path.GetFileName(path), MaxName));
            return flow.ProposeAsync(
                arguments, async context => new AddChecks(await context.UploadAsync(bytes, path), called, checks.Count), cancellationToken);
        });
        return command;
    }

    private static Command List(Terminal terminal)
    {
        var set = new Argument<string?>("set") { Description = "Name or hash. Prints its questions as JSON Lines.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Verb("list", "List the sets of checks, or the questions of one.", "mesh checks list") { set };
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var raw = await client.GetAsync(SetsPath, cancellationToken);
            var sets = client.Read(raw, CheckJson.Default.CheckSets).Sets;
            if (arguments.GetValue(set) is { } named)
                foreach (var check in (await client.GetAsync($"governance/artifacts/{Find(sets, named).Hash}", cancellationToken)).EnumerateArray())
                    terminal.Print(check.GetRawText());
            else if (mesh.IsJson(arguments))
                terminal.Print(raw.GetRawText());
            else if (sets.Count > 0)
                terminal.Out.Write(TableOf(sets));
            else
                terminal.Say($"This mesh has only the built-in checks. `mesh checks add FILE` adds your own.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Remove(Terminal terminal)
    {
        var set = new Argument<string>("set") { Description = "Name, hash or prefix of the hash." };
        var command = new Verb("remove", "Propose to remove a set of checks.", "mesh checks remove support.csv --reason 'they are out of date'") { set };
        ProposalFlow.Attach(command, terminal, async context =>
        {
            var sets = await context.Client.GetAsync(SetsPath, CheckJson.Default.CheckSets, context.Cancellation);
            return new RemoveChecks(Find(sets.Sets, context.Arguments.GetValue(set)!).Hash);
        });
        return command;
    }

    private static Check CheckOf(JsonLine line, bool isRow)
    {
        var question = line.TextOrNumber(line.Has("q") && !line.Has("question") ? "q" : "question");
        var check = line.Has("parts") ? new Check(question, [], [.. line.Entries("parts").Select(part => CheckOf(part, isRow))])
            : new(question, [.. line.List(Form.AnswerKeyOf(line)).SelectMany(cell => isRow ? cell.Split('|') : [cell]).Select(one => one.Trim())]);
        return CheckFile.FaultOf(check) is { } fault ? throw line.Refusal(fault) : check;
    }

    private static CheckSet Find(IReadOnlyList<CheckSet> sets, string text) =>
        sets.Where(set => set.Name == text || (text.Length >= 6 && set.Hash.StartsWith(text, StringComparison.OrdinalIgnoreCase))).ToList() switch
        {
            [var only] => only,
            [] => throw new ToolException(ExitCode.Refused, $"There is no set of checks '{text}'. `mesh checks list` lists them."),
            var several => throw ToolException.Usage(
                $"Several sets are named '{text}'. Give one's hash: {string.Join(", ", several.Select(set => Plain.Short(set.Hash)))}."),
        };

    private static Table TableOf(IEnumerable<CheckSet> sets)
    {
        var table = Tables.Table("set", "name", "questions", "by", "added");
        foreach (var set in sets)
            table.AddRow(Tables.Cells(Plain.Short(set.Hash), set.Name, $"{set.Questions}", set.Member, $"{DateTimeOffset.FromUnixTimeSeconds(set.Added):u}"));
        return table;
    }
}
