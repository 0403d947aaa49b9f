using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Users;

/// <summary><c>mesh users</c>: who has keys, machines and data, for an admin.</summary>
internal static class UsersVerb
{
    /// <summary>A user can have gigabytes of chats, and a deletion rewrites the database's file.</summary>
    private static readonly TimeSpan MoreTime = TimeSpan.FromMinutes(10);

    public static Command Create(Terminal terminal) => new("users", "List and join users, and export or delete their data.")
    {
        List(terminal), Join(terminal), Export(terminal), Delete(terminal),
    };

    private static Verb List(Terminal terminal) => Does(
        new("list", "List the users, with their keys, machines and sign-ins.", "mesh users list"), terminal, async (router, mesh, arguments, cancellationToken) =>
        {
            var users = await router.GetAsync("mesh/users", cancellationToken);
            if (mesh.IsJson(arguments))
                terminal.Print(users.GetRawText());
            else
                Columns.Print([["USER", "SIGNS IN WITH", "ID"], .. users.GetProperty("data").EnumerateArray().Select(RowOf)], terminal.Print);
        });

    private static Verb Join(Terminal terminal)
    {
        var (user, into, yes) = (User(), new Argument<string>("into") { Description = "The user who stays. `local` is this computer's." }, Yes());
        var verb = new Verb("join", "Make two users one, such as a laptop and its owner.", "mesh users join laptop local") { user, into, yes };
        return Does(verb, terminal, async (router, mesh, arguments, cancellationToken) =>
        {
            var (from, to) = (arguments.GetValue(user)!, arguments.GetValue(into)!);
            await ConfirmAsync($"{from} and {to} will read each other's memories and chats. It cannot be undone. Join them?",
                arguments.GetValue(yes), mesh.IsInteractive(arguments), terminal, cancellationToken);
            var joined = await router.PostAsync($"{PathOf(from)}/join", new JsonObject { ["into"] = to }.ToJsonString(), cancellationToken, MoreTime);
            terminal.Print(mesh.IsJson(arguments) ? joined.GetRawText() : $"{joined.GetProperty("name")} now signs in with: {CredentialsOf(joined)}.");
        });
    }

    private static Verb Export(Terminal terminal)
    {
        var (user, file) = (User(), new Argument<string>("file") { Description = "A new JSON file, which only you can read." });
        var verb = new Verb("export", "Save all data of a user.", "mesh users export ann ann.json") { user, file };
        return Does(verb, terminal, async (router, _, arguments, cancellationToken) =>
        {
            var path = GivenPath.Here.Resolve(arguments.GetValue(file)!);
            if (Path.Exists(path))
                throw ToolException.Usage($"{path} exists already. Choose another name.");
            await SaveAsync(router.DownloadAsync($"{PathOf(arguments.GetValue(user)!)}/export", cancellationToken), path, cancellationToken);
            terminal.Say($"Saved {path}. It has this user's memories and chats in plain text.");
        }, hasJson: false);
    }

    private static Verb Delete(Terminal terminal)
    {
        var (user, yes) = (User(), Yes());
        var verb = new Verb("delete", "Delete all data of a user. Their keys and machines go on working.", "mesh users delete ann") { user, yes };
        return Does(verb, terminal, async (router, mesh, arguments, cancellationToken) =>
        {
            await ConfirmAsync($"Delete all data of {arguments.GetValue(user)}? It cannot be undone.",
                arguments.GetValue(yes), mesh.IsInteractive(arguments), terminal, cancellationToken);
            var answer = await router.DeleteAsync(PathOf(arguments.GetValue(user)!), cancellationToken, MoreTime);
            var counts = answer.GetProperty("deleted").EnumerateObject().Select(kind => $"{kind.Name.Replace('_', ' ')} {kind.Value}");
            terminal.Print(mesh.IsJson(arguments) ? answer.GetRawText() : $"Deleted: {string.Join(", ", counts)}.");
            terminal.Say($"Backups and the user's own browsers keep their copies. `mesh api-keys revoke` and `mesh revoke` end their access.");
        });
    }

    /// <summary>The file appears only when it is whole.</summary>
    private static async Task SaveAsync(IAsyncEnumerable<byte[]> pieces, string path, CancellationToken cancellationToken)
    {
        var unfinished = $"{path}.{Guid.NewGuid():N}.part";
        try
        {
            await using (var output = OwnerOnly.CreateFile(unfinished))
            {
                await foreach (var piece in pieces)
                    await output.WriteAsync(piece, cancellationToken);
                output.Flush(flushToDisk: true);
            }
            File.Move(unfinished, path);
            DurableFile.FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw ToolException.Usage($"Cannot write {path}: {fault.Message}");
        }
        finally
        {
            if (File.Exists(unfinished))
                File.Delete(unfinished);
        }
    }

    private static async Task ConfirmAsync(string question, bool isGiven, bool isInteractive, Terminal terminal, CancellationToken cancellationToken)
    {
        if (isGiven)
            return;
        if (!isInteractive)
            throw ToolException.Usage("Cannot ask for confirmation here. Use --yes.");
        if (!await terminal.ConfirmAsync(question, cancellationToken))
            throw new ToolException(ExitCode.Refused, "Nothing was changed.");
    }

    private static Argument<string> User() => new("user") { Description = "An id, or the name of a user, key, machine or sign-in." };

    private static Option<bool> Yes() => new("--yes") { Description = "Do not ask for confirmation." };

    /// <summary>A key in a path would reach a proxy's log, and dots would name another route.</summary>
    private static string PathOf(string user) => user.Trim('.', ' ') is "" || Platform.Keys.Secrets.AreIn(user)
        ? throw ToolException.Usage("Give a user's name or id. `mesh users list` shows them.")
        : $"mesh/users/{Uri.EscapeDataString(user)}";

    private static string[] RowOf(JsonElement user) => [$"{user.GetProperty("name")}", CredentialsOf(user), $"{user.GetProperty("id")}"];

    private static string CredentialsOf(JsonElement user) => string.Join(", ", user.GetProperty("credentials").EnumerateArray()
        .Select(one => one.GetProperty("kind").ValueEquals("local") ? "the mesh's computer" : $"{one.GetProperty("kind")} {one.GetProperty("name")}")
        .DefaultIfEmpty("nothing"));

    private static Verb Does(
        Verb verb, Terminal terminal, Func<GovernanceClient, MeshOptions, ParseResult, CancellationToken, Task> work, bool hasJson = true)
    {
        var mesh = new MeshOptions(verb, terminal, hasJson);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var router = await new MeshAccess(mesh, arguments, terminal).OpenRouterAsync(cancellationToken);
            router.Service = Problem.Router;
            await work(router, mesh, arguments, cancellationToken);
            return ExitCode.Ok;
        });
        return verb;
    }
}
