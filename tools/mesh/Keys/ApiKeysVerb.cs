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
        var role = new Option<string?>("--role") { Description = Roles, DefaultValueFactory = _ => "user" };
        return new("api-keys", "Create, list, limit and revoke API keys.")
        {
            Of(terminal, new("add", "Create a key and print it once.", "mesh api-keys add ann --models mesh --tokens-per-day 100000 --expires 30d") { Name() },
                [role, .. Limits()]),
            Of(terminal, new("list", "List the names, roles and limits of all keys.", "mesh api-keys list")),
            Of(terminal, new("limit", "Change a key's limits. Its secret and its other limits stay.", "mesh api-keys limit ann --tokens-per-day 500000") { Name() },
                Limits()),
            Of(terminal, new("role", "Change a key's role.", "mesh api-keys role ann user") { Name(), new Argument<string>("role") { Description = Roles } }),
            Of(terminal, new("revoke", "Revoke a key. A running router sees that within a second.", "mesh api-keys revoke ann") { Name() }),
        };
    }

    private static Argument<string> Name() => new("name") { Description = "Key name." };

    private static Option<string?>[] Limits() =>
    [
        new("--models") { Description = "The only models that the key may use, separated by commas, or all.", HelpName = "names" },
        new("--tokens-per-day") { Description = "Prompt and answer tokens for each day in UTC, or unlimited.", HelpName = "tokens" },
        new("--expires") { Description = "A duration such as 12h or 30d, the last day such as 2030-12-31, or never.", HelpName = "when" },
    ];

    private static Verb Of(Terminal terminal, Verb verb, params Option<string?>[] options)
    {
        Array.ForEach(options, verb.Options.Add);
        var file = new Option<string?>("--file") { Description = "File of keys. Default: Mesh__ApiKeysFile, else api-keys in the data folder.", HelpName = "file" };
        verb.Options.Add(file);
        verb.Does(terminal, (arguments, _) =>
        {
            var path = (arguments.GetValue(file) ?? terminal.Variable("Mesh__ApiKeysFile")) is { Length: > 0 } named ? named
                : Path.Combine(MeshOptions.DataOf(terminal, null), "api-keys");
            var given = options.SelectMany(IEnumerable<string> (option) => arguments.GetValue(option) is { } value ? [option.Name, value] : []);
            string[] words = [verb.Name, .. verb.Arguments.Select(word => arguments.GetValue((Argument<string>)word)!), .. given, file.Name, path];
            return Task.FromResult(RouterProgram.ManageKeys(words, terminal.Out.Profile.Out.Writer, terminal.Error.Profile.Out.Writer, terminal.Clock));
        });
        return verb;
    }
}
