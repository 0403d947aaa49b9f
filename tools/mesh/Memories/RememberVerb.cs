using System.CommandLine;
using Mesh.Tool.Client;
using Mesh.Tool.Corrections;
using Mesh.Tool.Parsing;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Memories;

/// <summary><c>mesh remember</c>: the corrections that the mesh keeps for an API key.</summary>
internal static class RememberVerb
{
    public const string Name = "remember";
    private const string Example = "mesh remember add 'Who is on call?' 'Sam is on call.'";

    public static Command Create(Terminal terminal) => new Verb(Name, "Keep corrections for later questions. Before a question, `add` may be left out.", Example)
    {
        Add(terminal), Import(terminal), List(terminal), Delete(terminal), ShareVerb.Share(terminal), ShareVerb.Unshare(terminal),
    };

    /// <summary>Puts <c>add</c> before a question. A single word is taken for a command, so that a mistyped one stores nothing.</summary>
    public static IReadOnlyList<string> WithDefaultCommand(IReadOnlyList<string> arguments, Command root)
    {
        if (arguments is not [Name, var first, ..])
            return arguments;
        var verbs = root.Subcommands.Single(verb => verb.Name == Name).Subcommands;
        var hasQuestion = first.StartsWith('-') ? arguments.Any(word => word.Contains(' ')) && !verbs.Any(verb => arguments.Contains(verb.Name)) : !first.All(char.IsAsciiLetter);
        return hasQuestion ? [Name, "add", .. arguments.Skip(1)] : arguments;
    }

    private static Verb Add(Terminal terminal)
    {
        var question = new Argument<string>("question") { Description = "The question." };
        var correction = new Argument<string>("correction") { Description = "The right answer, best as a whole sentence." };
        var leave = LeaveOption();
        var command = new Verb("add", "Remember a correction. It replaces an older one of the same question.", Example) { question, correction, leave };
        return Does(command, terminal, async (client, mesh, arguments, cancellationToken) =>
        {
            var given = new NewMemory(arguments.GetValue(question)!, arguments.GetValue(correction)!, arguments.GetValue(leave));
            // The parser takes an option that it does not know for an argument.
            if (new[] { given.Question, given.Correction }.FirstOrDefault(text => text is ['-', '-', ..] && !text.Contains(' ')) is { } option)
                throw ToolException.Usage(WrongArguments.Unknown(command, option));
            if (string.IsNullOrWhiteSpace(given.Question) || string.IsNullOrWhiteSpace(given.Correction))
                throw ToolException.Usage("The question and the correction must not be empty.");
            var memory = await client.AddAsync(given, cancellationToken);
            terminal.Print(mesh.IsJson(arguments) ? MemoryView.Json(memory) : memory.Id);
            if (memory.Replaced is [_, ..] replaced)
                terminal.Say($"It replaces {Plain.Some(replaced)}.");
            await EmbedderOffer.MakeAsync(memory.SuggestedEmbedder, client.Router, terminal, mesh.IsInteractive(arguments), cancellationToken);
        });
    }

    private static Verb Import(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "JSON Lines or CSV with `question` and `correction` (or `answer`); - is standard input." };
        var leave = LeaveOption();
        var command = new Verb("import", "Remember the corrections of a file.", "mesh remember import corrections.jsonl") { file, leave };
        return Does(command, terminal, async (client, mesh, arguments, cancellationToken) =>
        {
            var (memories, stored) = (MemoryFile.Read(arguments.GetValue(file)!, terminal.Streams, arguments.GetValue(leave)), 0);
            string? embedder = null;
            try
            {
                do
                {
                    var batch = await client.AddBatchAsync(memories, stored, cancellationToken);
                    (stored, embedder) = (stored + batch.Count, embedder ?? batch.Embedder);
                    if (stored < memories.Count && mesh.IsInteractive(arguments))
                        terminal.Say($"Stored {stored} of {memories.Count}.");
                }
                while (stored < memories.Count);
            }
            catch (Exception fault) when (stored > 0 && fault is ToolException or OperationCanceledException)
            {
                terminal.Say($"The first {stored} of {memories.Count} corrections are stored. Importing them again makes no duplicates.");
                throw;
            }
            terminal.Print(mesh.IsJson(arguments) ? $$"""{"imported":{{stored}}}""" : $"Imported {MemoryView.Count(stored)}.");
            await EmbedderOffer.MakeAsync(embedder, client.Router, terminal, mesh.IsInteractive(arguments), cancellationToken);
        });
    }

    private static Verb List(Terminal terminal)
    {
        var text = new Argument<string?>("text") { Description = "Only memories that contain these words.", Arity = ArgumentArity.ZeroOrOne };
        var command = new Verb("list", "List your memories and the shared ones, oldest first.", "mesh remember list billing\nmesh remember list --json > memories.json") { text };
        return Does(command, terminal, async (client, mesh, arguments, cancellationToken) =>
        {
            var memories = await client.ListAsync(arguments.GetValue(text), cancellationToken);
            if (mesh.IsJson(arguments))
                terminal.Print($"[{string.Join(",\n", memories.Select(MemoryView.Json))}]");
            else if (memories.Count == 0)
                terminal.Say($"No memories were found.");
            else
                memories.ForEach(memory => terminal.Print(MemoryView.Text(memory.Id, memory)));
        });
    }

    private static Verb Delete(Terminal terminal)
    {
        var ids = new Argument<string[]>("id") { Description = "Ids of your memories." };
        var all = new Option<bool>("--all") { Description = "Delete all memories of your API key." };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        var command = new Verb("delete", "Delete memories at once, also shared ones of yours.", "mesh remember delete --all --yes") { ids, all, yes };
        return Does(command, terminal, async (client, mesh, arguments, cancellationToken) =>
        {
            var (named, isAll) = (arguments.GetValue(ids)!.Distinct().ToArray(), arguments.GetValue(all));
            if (isAll == named.Length > 0)
                throw ToolException.Usage("Give either the ids of memories or --all.");
            if (isAll && !arguments.GetValue(yes))
            {
                if (!mesh.IsInteractive(arguments))
                    throw ToolException.Usage("Cannot ask for confirmation here. Use --yes.");
                if (!await terminal.ConfirmAsync("Delete all your memories? It cannot be undone.", cancellationToken))
                    throw new ToolException(ExitCode.Refused, "Nothing was changed.");
            }
            foreach (var id in named)
                if (!(await client.GetAsync(id, cancellationToken)).Own)
                    throw new ToolException(ExitCode.Refused, $"{id} belongs to another API key. `mesh remember unshare {id}` proposes to stop sharing it.");
            foreach (var id in named)
                await client.DeleteAsync(id, cancellationToken);
            var deleted = isAll ? await client.DeleteAllAsync(cancellationToken) : named.Length;
            terminal.Print(mesh.IsJson(arguments) ? $$"""{"deleted":{{deleted}}}""" : $"Deleted {MemoryView.Count(deleted)}.");
        });
    }

    private static Option<bool> LeaveOption() => new("--untrusted-machines") { Description = "Let untrusted machines read these texts when they answer." };

    private static Verb Does(Verb command, Terminal terminal, Func<MemoryClient, MeshOptions, ParseResult, CancellationToken, Task> work)
    {
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var router = mesh.Open(arguments);
            router.Service = "memory";
            await work(new(router), mesh, arguments, cancellationToken);
            return ExitCode.Ok;
        });
        return command;
    }
}
