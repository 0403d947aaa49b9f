using System.CommandLine;
using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;
using QrCode = global::Router.Api.Http.QrCode;
using RouterProgram = global::Router.Api.RouterProgram;

namespace Mesh.Tool.Keys;

/// <summary><c>mesh api-keys</c>: the router's own <c>keys</c> command, for people who have only <c>mesh</c>.</summary>
internal static class ApiKeysVerb
{
    private const string Roles = "user or admin. An admin can also change the mesh's models.";

    public static Command Create(Terminal terminal)
    {
        var role = new Option<string?>("--role") { Description = Roles, DefaultValueFactory = _ => "user" };
        var user = new Option<string?>("--user")
        {
            Description = "Who gets it as a further key: the name of one of their keys, their id, or local. Default: a new user.",
        };
        return new("api-keys", "Create, list, limit, replace and revoke API keys.")
        {
            Of(terminal, new("add", "Create a key and print it once, with its sign-in link.",
                "mesh api-keys add ann --models mesh --tokens-per-day 100000 --expires 30d\nmesh api-keys add anns-phone --user ann") { Name() },
                [role, .. Limits(), user]),
            Of(terminal, new("list", "List the names, roles and limits of all keys.", "mesh api-keys list")),
            Of(terminal, new("limit", "Change a key's limits. Its secret and its other limits stay.", "mesh api-keys limit ann --tokens-per-day 500000") { Name() },
                Limits()),
            Of(terminal, new("role", "Change a key's role.", "mesh api-keys role ann user") { Name(), new Argument<string>("role") { Description = Roles } }),
            Of(terminal, new("replace", "Give a lost key a new secret. Its memories, chats and limits stay.", "mesh api-keys replace anns-phone") { Name() }),
            Of(terminal, new("revoke", "Revoke a key. A running router sees that within a second.", "mesh api-keys revoke ann") { Name() }),
            Unlock(terminal),
        };
    }

    private static Verb Unlock(Terminal terminal)
    {
        var verb = new Verb("unlock", "Stop asking this computer for a key, from the next start on. The keys stay.", "mesh api-keys unlock");
        verb.Does(terminal, (_, _) =>
        {
            var data = MeshOptions.DataOf(terminal, null);
            if (MeshLock.Read(data) is not { } file)
                throw new ToolException(ExitCode.Refused, $"The mesh in {data} is not locked.");
            MeshLock.Lift(data);
            terminal.Say($"Restart the mesh without Mesh__ApiKeysFile and Mesh__Oidc__Authority. Your account then needs no key, and other accounts are guests.");
            if (Path.Combine(data, "api-keys") is var usual && usual != file)
                terminal.Say($"It then takes the keys in {usual}. To keep those in {file} working, copy that file there.");
            return Task.FromResult(ExitCode.Ok);
        });
        return verb;
    }

    private static Argument<string> Name() => new("name") { Description = "Key name." };

    private static Option<string?>[] Limits() =>
    [
        new("--models") { Description = "The only models that the key may use, separated by commas, or all.", HelpName = "names" },
        new("--tokens-per-day") { Description = "The user's prompt and answer tokens for each day in UTC, or unlimited.", HelpName = "tokens" },
        new("--expires") { Description = "A duration such as 12h or 30d, the last day such as 2030-12-31, or never.", HelpName = "when" },
    ];

    private static Verb Of(Terminal terminal, Verb verb, params Option<string?>[] options)
    {
        Array.ForEach(options, verb.Options.Add);
        var link = verb.Name is "add" or "replace" ? new KeyLink(verb, terminal) : null;
        var file = new Option<string?>("--file")
        {
            Description = "File of keys. Default: Mesh__ApiKeysFile, else that of a locked mesh, else api-keys in the data folder.",
            HelpName = "file",
        };
        verb.Options.Add(file);
        verb.Does(terminal, (arguments, _) =>
        {
            var data = MeshOptions.DataOf(terminal, null);
            var path = (arguments.GetValue(file) ?? terminal.Variable("Mesh__ApiKeysFile")) is { Length: > 0 } named ? named
                : MeshLock.Read(data) ?? Path.Combine(data, "api-keys");
            var given = options.SelectMany(IEnumerable<string> (option) => arguments.GetValue(option) is { } value ? [option.Name, value] : []);
            string[] names = [.. verb.Arguments.Select(word => arguments.GetValue((Argument<string>)word)!)];
            var isOfStart = verb.Name == "replace" && IsOfStart(names[0], path, data);
            using var output = new StringWriter();
            using var remarks = new StringWriter();
            string[] words = [verb.Name, .. names, .. given, .. link?.Words(arguments, data) ?? [], file.Name, path];
            var code = RouterProgram.ManageKeys(words, output, remarks, terminal.Clock);
            terminal.Out.Profile.Out.Writer.Write(output);
            terminal.Error.Profile.Out.Writer.Write(remarks);
            if (code == ExitCode.Ok && isOfStart)
                SignInLink.Renew(data, $"{output}".Trim(), QrCode.Draw);
            if (code == ExitCode.Ok)
                link?.Explain(arguments, data);
            return Task.FromResult(code);
        });
        return verb;
    }

    /// <summary>Whether it is the key in the link that <c>mesh serve --host</c> prints.</summary>
    private static bool IsOfStart(string name, string file, string data)
    {
        try
        {
            return SignInLink.HashOfKey(data) is { } hash && new ApiKeyFile(GivenPath.Here.Resolve(file)).List().Any(key => (key.Name, key.Hash) == (name, hash));
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return false;   // the command itself names the cause
        }
    }
}
