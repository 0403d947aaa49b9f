using System.CommandLine;
using Mesh.Accounts.Keys;
using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;

namespace Mesh.Tool.Keys;

/// <summary><c>mesh api-keys</c>: the router's own <c>keys</c> command, for people who have only <c>mesh</c>.</summary>
internal static class ApiKeysVerb
{
    public static Command Create(Terminal terminal)
    {
        var keys = new Command("api-keys", "Create, list, limit, replace and revoke API keys.");
        foreach (var verb in KeyCommand.Define((name, description) => new Verb(name, description, ExampleOf(name))))
            keys.Add(Of(terminal, verb));
        keys.Add(Unlock(terminal));
        return keys;
    }

    private static string ExampleOf(string name) => name switch
    {
        "add" => "mesh api-keys add ann --models mesh --tokens-per-day 100000 --expires 30d\nmesh api-keys add anns-phone --user ann",
        "list" => "mesh api-keys list",
        "limit" => "mesh api-keys limit ann --tokens-per-day 500000",
        "role" => "mesh api-keys role ann user",
        "replace" => "mesh api-keys replace anns-phone",
        _ => $"mesh api-keys {name} ann",
    };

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

    private static Verb Of(Terminal terminal, Verb verb)
    {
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
            var isOfStart = verb.Name == "replace" && IsOfStart(arguments.GetValue<string>("name")!, path, data);
            using var output = new StringWriter();
            using var remarks = new StringWriter();
            var code = KeyChanges.Run(arguments, path, link?.ShownAddress(arguments, data), output, remarks, terminal.Clock.GetUtcNow());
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
