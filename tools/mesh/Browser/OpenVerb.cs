using System.CommandLine;
using System.Text.Json;
using Mesh.Governance.Http.Hosting;
using Mesh.Hosting.Keys;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Browser;

/// <summary><c>mesh open</c>. The link's secret is in its fragment, which a browser sends to no server.</summary>
internal static class OpenVerb
{
    private static readonly TimeSpan GenesisTimeout = TimeSpan.FromMinutes(2), PollInterval = TimeSpan.FromMilliseconds(250);

    public static Command Create(Terminal terminal)
    {
        var print = new Option<bool>("--print") { Description = "Print the link, and start no browser." };
        var verb = new Verb("open", "Open the console in a browser, as the owner. Starts the mesh if none runs.", "mesh open") { print };
        var options = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            var access = new MeshAccess(options, arguments, terminal);
            using var mesh = await access.OpenOrStartAsync(null, cancellationToken);
            var obstacle = await access.ExplainAsync(() => WhyNoOwnerAsync(mesh, terminal.Clock, cancellationToken), cancellationToken);
            var url = mesh.Router.Url;
            var account = new LocalAccounts().Own;
            var token = obstacle is not null && account is null ? MeshOptions.OwnerToken(options.Data(arguments), url) : null;
            // Other accounts can see a browser's arguments.
            var link = obstacle is null ? $"{url.AbsoluteUri}#owner={AddLink(mesh.Data!, arguments.GetValue(print) ? null : account, terminal)}"
                : token is null ? url.AbsoluteUri : SignInLinks.Of(url.AbsoluteUri, token);
            terminal.Print(link);
            if (obstacle is null)
                terminal.Say($"This link signs a browser in as the owner. It works once, within {OwnerSecrets.LinkLifetime.Minutes} minutes.");
            else if (token is not null)
                terminal.Say($"This link tells the page that the browser is yours, until the next start. {obstacle}");
            else
                terminal.Say($"This link only opens the page. {obstacle}");
            if (!arguments.GetValue(print) && !await WebBrowser.OpenAsync(link, terminal, cancellationToken))
                terminal.Say($"No browser was started. Open the link yourself.");
            if (url.IsLoopback && terminal.Variable("SSH_CONNECTION") is { Length: > 0 })
                terminal.Say($"Over SSH, forward the port first: ssh -L {url.Port}:{url.Host}:{url.Port} HOST");
            return ExitCode.Ok;
        });
        return verb;
    }

    /// <summary>A new mesh answers before it has members, so this waits for them.</summary>
    /// <returns>Null: a browser can sign in.</returns>
    private static async Task<string?> WhyNoOwnerAsync(MeshModels mesh, TimeProvider time, CancellationToken cancellationToken)
    {
        if (mesh.MachineFolder is not null)
            return "This computer has joined a mesh. To manage that, run `mesh open` at its home.";
        if (mesh.Data is null)
            return "To sign in as the owner, run `mesh open` where the mesh's data folder is.";
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < GenesisTimeout;)
        {
            var answer = await mesh.Router.GetBytesAsync("mesh/owner", cancellationToken);
            if (Says("development"))
                return null;
            if (!Says("starting"))
                return "This is not a development mesh, so it has no owner and keeps its own rules.";
            await Task.Delay(PollInterval, time, cancellationToken);

            bool Says(string name) => mesh.Router.Json(answer).TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.True;
        }
        throw new ToolException(ExitCode.TimedOut, "The mesh has not created its members yet. See its log, and try again.");
    }

    private static string AddLink(string data, uint? account, Terminal terminal)
    {
        var keys = terminal.Variable("MESH_KEYS") ?? Path.Combine(data, "governance", "members");
        using var admin = Keyring.Read(Path.Combine(keys, $"{DevelopmentAdmin.Name}.key"));
        try
        {
            return OwnerSecrets.Links(data, terminal.Clock).Add(admin, account);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new ToolException(ExitCode.Refused, $"Cannot make the link: {fault.Message}");
        }
    }
}
