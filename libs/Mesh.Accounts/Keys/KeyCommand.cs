using System.CommandLine;
using System.CommandLine.Help;

namespace Mesh.Accounts.Keys;

/// <summary>The commands for API keys, which <c>mesh api-keys</c> and the router's own <c>keys</c> share.</summary>
public static class KeyCommand
{
    private const string Roles = "user or admin. An admin can also change the mesh's models.";

    /// <param name="create">Makes an empty command from its name and description.</param>
    public static T[] Define<T>(Func<string, string, T> create) where T : Command
    {
        return
        [
            Of("add", "Create a key and print it once, with its sign-in link.", [Name()],
            [
                new("--role") { Description = Roles, DefaultValueFactory = _ => "user" },
                .. Limits(),
                new("--user") { Description = "Who gets it as a further key: the name of one of their keys, their id, or local. Default: a new user." },
            ]),
            Of("list", "List the names, roles and limits of all keys.", [], []),
            Of("limit", "Change a key's limits. Its secret and its other limits stay.", [Name()], Limits()),
            Of("role", "Change a key's role.", [Name(), new("role") { Description = Roles }], []),
            Of("replace", "Give a lost key a new secret. Its memories, chats and limits stay.", [Name()], []),
            Of("revoke", "Revoke a key. A running router sees that within a second.", [Name()], []),
        ];

        T Of(string name, string description, Argument<string?>[] arguments, Option<string?>[] options)
        {
            var command = create(name, description);
            Array.ForEach(arguments, command.Arguments.Add);
            Array.ForEach(options, command.Options.Add);
            return command;
        }
    }

    /// <summary>The router's own command, for an image that has no <c>mesh</c>.</summary>
    /// <param name="args">They begin with <c>keys</c>.</param>
    /// <inheritdoc cref="KeyChanges.Run"/>
    public static int Run(string[] args, TextWriter output, TextWriter error, TimeProvider? time = null)
    {
        var keys = new Command("keys", "Create, list, limit, replace and revoke API keys.") { new HelpOption() };
        var file = new Option<string?>("--file") { Description = "File of keys. Default: Mesh__ApiKeysFile, else .mesh/api-keys.", Recursive = true };
        var link = new Option<string?>("--link") { Description = "Where devices reach the mesh, for the key's sign-in link.", HelpName = "url" };
        keys.Add(file);
        foreach (var command in Define((name, description) => new Command(name, description)))
        {
            if (command.Name is "add" or "replace")
                command.Add(link);
            command.SetAction(words => KeyChanges.Run(
                words, words.GetValue(file) ?? Environment.GetEnvironmentVariable("Mesh__ApiKeysFile") ?? Path.Combine(".mesh", "api-keys"),
                words.GetValue(link), output, error, (time ?? TimeProvider.System).GetUtcNow()));
            keys.Add(command);
        }
        var parsed = keys.Parse(args[1..], new() { ResponseFileTokenReplacer = null });
        var code = parsed.Invoke(new() { Output = parsed.Errors.Count > 0 ? error : output, Error = error });
        return parsed.Errors.Count > 0 ? 2 : code;
    }

    private static Argument<string?> Name() => new("name") { Description = "Key name." };

    private static Option<string?>[] Limits() =>
    [
        new("--models") { Description = "The only models that the key may use, separated by commas, or all.", HelpName = "names" },
        new("--tokens-per-day") { Description = "The user's prompt and answer tokens for each day in UTC, or unlimited.", HelpName = "tokens" },
        new("--expires") { Description = "A duration such as 12h or 30d, the last day such as 2030-12-31, or never.", HelpName = "when" },
    ];
}
