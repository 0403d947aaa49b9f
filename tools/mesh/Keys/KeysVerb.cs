using System.CommandLine;
using System.Text.Json;
using Mesh.Hosting.Keys;
using Mesh.Tool.Client;

namespace Mesh.Tool.Keys;

/// <summary><c>mesh keys new</c>: a member's key pair. The private half is in its file alone.</summary>
internal static class KeysVerb
{
    public static Command Create(Terminal terminal) => new("keys", "Manage members' keys.") { New(terminal) };

    private static Command New(Terminal terminal)
    {
        var name = new Argument<string>("name") { Description = "Member name." };
        var output = new Option<string?>("--out") { Description = "Key file. Default: NAME.key in the keys folder." };
        var command = new Verb("new", "Create a key and print its public key.", "mesh keys new ada") { name, output };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, (arguments, _) =>
        {
            using var key = Keyring.Make(arguments.GetValue(name)!);
            var path = Path.GetFullPath(arguments.GetValue(output) ?? keys.PathOf(arguments, key.Name));
            Keyring.Save(key, path);
            terminal.Print(mesh.IsJson(arguments) ? $$"""{"name":{{JsonText(key.Name)}},"key":{{JsonText(key.Verifier.Text)}},"file":{{JsonText(path)}}}""" : key.Verifier.Text);
            terminal.Say($"The private key is in {path}. Keep it secret, and share only the public key above.");
            return Task.FromResult(ExitCode.Ok);
        });
        return command;
    }

    private static string JsonText(string text) => $"\"{JsonEncodedText.Encode(text)}\"";
}
