using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Documents;
using Mesh.Hub.Progress;
using static Mesh.Tool.Requests.RecordWords;

namespace Mesh.Tool.Documents;

/// <summary><c>mesh docs</c>: the collections that <c>mesh run --docs</c> answers from.</summary>
internal static class DocsVerb
{
    public static Command Create(Terminal terminal) =>
        new Verb("docs", "Keep collections of documents that models answer from.", "mesh docs add handbook\nmesh run --docs handbook")
        {
            SyncVerbs.Add(terminal), List(terminal), Search(terminal), SyncVerbs.Sync(terminal),
            Share(terminal, gives: true), Share(terminal, gives: false), Remove(terminal),
        };

    private static Verb List(Terminal terminal)
    {
        var name = new Argument<string?>("name") { Description = "List this collection's files.", Arity = ArgumentArity.ZeroOrOne };
        var verb = new Verb("list", "List your collections and those shared with you.", "mesh docs list\nmesh docs list handbook") { name };
        return DocsCall.Does(verb, terminal, async (call, cancellationToken) =>
        {
            var client = await call.OpenAsync(cancellationToken);
            if (call.Arguments.GetValue(name) is { } one)
                Print(await client.FilesAsync(await client.FindAsync(one, cancellationToken), cancellationToken),
                    DocumentWire.Default.CollectionFileArray, ["FILE", "SIZE", "PASSAGES", "STATE"], RowOf);
            else
                Print([.. (await client.ListAsync(cancellationToken)).OrderBy(one => one.Name)],
                    DocumentWire.Default.CollectionArray, ["NAME", "FILES", "PASSAGES", "STATE", "OWNER", "SHARED WITH", "ID"], RowOf);
            return ExitCode.Ok;

            void Print<T>(T[] items, JsonTypeInfo<T[]> type, string[] columns, Func<T, string[]> row)
            {
                if (call.IsJson)
                    terminal.Print(JsonSerializer.Serialize(items, type));
                else if (items is [])
                    terminal.Say($"There are no documents yet. To add some: mesh docs add FOLDER");
                else
                    Columns.Print([columns, .. items.Select(row)], terminal.Print);
            }
        });
    }

    private static Verb Search(Terminal terminal)
    {
        var name = DocsCall.Name();
        var words = new Argument<string[]>("words") { Description = "Words or a question.", Arity = ArgumentArity.OneOrMore };
        var count = new Option<int>("--count")
        {
            Description = $"How many passages, up to {DocumentQuery.MostResults}.",
            DefaultValueFactory = _ => 5,
        };
        var verb = new Verb(
            "search", "Show the passages that suit a question best.", "mesh docs search handbook parental leave") { name, words, count };
        return DocsCall.Does(verb, terminal, async (call, cancellationToken) =>
        {
            if (call.Arguments.GetValue(count) is < 1 or > DocumentQuery.MostResults)
                throw ToolException.Usage($"--count must be 1 to {DocumentQuery.MostResults}.");
            var client = await call.OpenAsync(cancellationToken);
            var collection = await client.FindAsync(call.Arguments.GetValue(name)!, cancellationToken);
            var (results, json) = await client.SearchAsync(
                collection, string.Join(' ', call.Arguments.GetValue(words)!), call.Arguments.GetValue(count), cancellationToken);
            if (call.IsJson)
                terminal.Print(json.GetRawText());
            else if (results is [])
                terminal.Say($"No passage was found.");
            else
                terminal.Print(string.Join("\n\n", results.Select((result, i) => $"[{i + 1}] {Plain.Of(result.Mesh.In(result.Filename))}"
                    + string.Concat(result.Content.SelectMany(part => part.Text.Split('\n')).Select(line => $"\n    {line}".TrimEnd(' '))))));
            TellUnindexed(collection, terminal);
            return ExitCode.Ok;
        });
    }

    /// <summary>So that a miss is not taken for an answer.</summary>
    public static void TellUnindexed(Collection collection, Terminal terminal)
    {
        if (collection.FileCounts.InProgress > 0)
            terminal.Say($"'{collection.Name}' has {Count(collection.FileCounts.InProgress, "file")} still to be indexed.");
    }

    private static Verb Share(Terminal terminal, bool gives)
    {
        var (name, users) = (DocsCall.Name(), new Argument<string[]>("user") { Description = "Names of users." });
        var all = new Option<bool>("--all") { Description = gives ? "Every user, but no guest." : "Make it private again." };
        var verb = gives
            ? new Verb("share", "Let more users search a collection of yours.", "mesh docs share handbook ann ben") { name, users, all }
            : new Verb("unshare", "Stop sharing a collection.", "mesh docs unshare handbook --all") { name, users, all };
        return DocsCall.Does(verb, terminal, async (call, cancellationToken) =>
        {
            var (named, isAll) = (call.Arguments.GetValue(users)!, call.Arguments.GetValue(all));
            if (isAll == named.Length > 0)
                throw ToolException.Usage("Give either the names of users or --all.");
            var client = await call.OpenAsync(cancellationToken);
            var collection = await client.FindOwnAsync(call.Arguments.GetValue(name)!, cancellationToken);
            var before = collection.Mesh;
            if (!gives && !isAll && before.Everybody)
                throw ToolException.Refused($"'{collection.Name}' is shared with all users. Use --all, then share it with those who may keep it.");
            if (!gives && named.Except(before.Users).FirstOrDefault() is { } unknown)
                throw ToolException.Usage($"'{collection.Name}' is not shared with {unknown}, but with {SharedWith(before)}.");
            var sharing = gives ? new Sharing(before.Everybody || isAll, [.. before.Users.Union(named)])
                : new(false, isAll ? [] : [.. before.Users.Except(named)]);
            collection = await client.ShareAsync(collection, sharing, cancellationToken);
            terminal.Print(call.IsJson ? JsonSerializer.Serialize(collection, DocumentWire.Default.Collection)
                : Plain.Of($"'{collection.Name}' is shared with {SharedWith(collection.Mesh)}."));
            return ExitCode.Ok;
        });
    }

    private static Verb Remove(Terminal terminal)
    {
        var (name, yes) = (DocsCall.Name(), DocsCall.Yes());
        var files = new Argument<string[]>("file") { Description = "Only these files or folders, as `mesh docs list NAME` shows them." };
        var verb = new Verb("remove", "Remove a collection, or some of its files. Your folders stay as they are.",
            "mesh docs remove handbook hr/leave.pdf\nmesh docs remove handbook --yes") { name, files, yes };
        return DocsCall.Does(verb, terminal, async (call, cancellationToken) =>
        {
            var (client, named) = (await call.OpenAsync(cancellationToken), call.Arguments.GetValue(files)!);
            var collection = await client.FindOwnAsync(call.Arguments.GetValue(name)!, cancellationToken);
            var stored = named is [] ? [] : await client.FilesAsync(collection, cancellationToken);
            var chosen = named.SelectMany(
                one => Array.FindAll(stored, file => file.Id == one || LocalFolder.IsAt(file.Mesh.Filename, one)) is [_, ..] found
                ? found : throw ToolException.Usage($"'{collection.Name}' has no file '{one}'. `mesh docs list NAME` shows its files."))
                    .ToHashSet();
            var count = named is [] ? collection.FileCounts.Total : chosen.Count;
            var what = named is [] ? $"'{collection.Name}' with its {Count(count, "file")}" : $"{Count(count, "file")} from '{collection.Name}'";
            using var known = KnownFolders.Exist(call.Data, collection) ? new KnownFolders(call.Data, collection) : null;
            if (named is [])
            {
                await call.ConfirmAsync($"This removes {what}.", yes, cancellationToken);
                await client.DeleteAsync(collection, cancellationToken);
                known?.All.Clear();
            }
            foreach (var file in chosen)
                await client.RemoveAsync(collection, file, cancellationToken);
            known?.Forget(chosen.Select(file => file.Mesh.Filename).ToHashSet());
            known?.Save();
            terminal.Print(call.IsJson ? $$"""{"removed":{{count}}}""" : Plain.Of($"Removed {what}."));
            if (known?.All is [_, ..])
                terminal.Say($"A sync adds a file again if it is still in a synced folder and not in its .gitignore.");
            return ExitCode.Ok;
        });
    }

    private static string[] RowOf(Collection one) =>
    [
        one.Name, Number(one.FileCounts.Total), Number(one.Mesh.Passages),
        (one.FileCounts.InProgress > 0 ? $"{one.FileCounts.InProgress} to index"
            : one.Mesh is { Embedder: not null } && one.Mesh.Embedded < one.Mesh.Passages
                ? $"{100 * one.Mesh.Embedded / one.Mesh.Passages}% embedded"
            : "ready") + (one.FileCounts.Failed > 0 ? $", {one.FileCounts.Failed} failed" : ""),
        one.Mesh.Owner, SharedWith(one.Mesh), one.Id,
    ];

    private static string[] RowOf(CollectionFile file) =>
    [
        file.Mesh.Filename, Sizes.Of(file.Mesh.Bytes), Number(file.Mesh.Passages),
        file.Status switch { "completed" => "indexed", "in_progress" => "to index", var other => other }
            + ((file.LastError?.Message ?? file.Mesh.Warning) is { } note ? $": {note}" : ""),
    ];

    private static string SharedWith(CollectionDetails details) =>
        details.Everybody ? "all users" : !details.Own ? "you" : details.Users is [] ? "nobody" : string.Join(", ", details.Users);
}
