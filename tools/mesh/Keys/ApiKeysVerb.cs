using System.CommandLine;
using Mesh.Tool.Client;
using RouterProgram = global::Router.Api.RouterProgram;

namespace Mesh.Tool.Keys;

/// <summary><c>mesh api-keys</c>: the router's own <c>keys</c> command, for people who have only <c>mesh</c>.</summary>
internal static class ApiKeysVerb
{
    private const string Roles = "user or admin. An admin can also change the mesh's models.";

    public static Command Create(Terminal terminal)
    {
        var role = new Option<string>("--role") { Description = Roles, DefaultValueFactory = _ => "user" };
        return new("api-keys", "Create, list and revoke API keys.")
        {
            Of(terminal, new("add", "Create a key and print it once.", "mesh api-keys add ann --role admin") { Name(), role }, arguments => [role.Name, arguments.GetValue(role)!]),
            Of(terminal, new("list", "List the names and roles of all keys.", "mesh api-keys list")),
            Of(terminal, new("role", "Change a key's role.", "mesh api-keys role ann user") { Name(), new Argument<string>("role") { Description = Roles } }),
            Of(terminal, new("revoke", "Revoke a key. A running router sees that within a second.", "mesh api-keys revoke ann") { Name() }),
        };
    }

    private static Argument<string> Name() => new("name") { Description = "Key name." };

    private static Verb Of(Terminal terminal, Verb verb, Func<ParseResult, string[]>? options = null)
    {
        var file = new Option<string?>("--file") { Description = "File of keys. Default: Mesh__ApiKeysFile, else api-keys in the data folder.", HelpName = "file" };
        verb.Options.Add(file);
        verb.Does(terminal, (arguments, _) =>
        {
            var path = (arguments.GetValue(file) ?? terminal.Variable("Mesh__ApiKeysFile")) is { Length: > 0 } named ? named
                : Path.Combine(MeshOptions.DataOf(terminal, null), "api-keys");
            string[] words = [verb.Name, .. verb.Arguments.Select(word => arguments.GetValue((Argument<string>)word)!), .. options?.Invoke(arguments) ?? [], file.Name, path];
            return Task.FromResult(RouterProgram.ManageKeys(words, terminal.Out.Profile.Out.Writer, terminal.Error.Profile.Out.Writer));
        });
        return verb;
    }
}
