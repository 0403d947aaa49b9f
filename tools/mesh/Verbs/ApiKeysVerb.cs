using System.CommandLine;
using RouterProgram = global::Router.Api.RouterProgram;

namespace Mesh.Tool.Verbs;

/// <summary><c>mesh api-keys</c>: the router's own <c>keys</c> command, for people who have only <c>mesh</c>.</summary>
internal static class ApiKeysVerb
{
    public static Command Create(Terminal terminal)
    {
        var words = new Argument<string[]>("words") { Description = "add NAME [--role user|admin], list, role NAME ROLE or revoke NAME; each with [--file FILE]." };
        var verb = new Verb("api-keys", "Create, list and revoke API keys.", "mesh api-keys add ann --file api-keys") { words };
        verb.Does(terminal, (arguments, _) =>
            Task.FromResult(RouterProgram.ManageKeys(arguments.GetValue(words) ?? [], terminal.Out.Profile.Out.Writer, terminal.Error.Profile.Out.Writer)));
        return verb;
    }
}
