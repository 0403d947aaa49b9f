using System.CommandLine;
using Mesh.Hosting.Serve.Phones;
using Mesh.Platform.Keys;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;

namespace Mesh.Tool.Keys;

/// <summary>The sign-in link of a new key. It holds the key, so a script, whose messages go to a log, must ask for it.</summary>
internal sealed class KeyLink
{
    private readonly Terminal _terminal;
    private readonly Option<bool> _link = new("--link") { Description = "Show the sign-in link and its QR code also outside a terminal." };
    private readonly Option<string?> _url = new("--url")
    {
        Description = "The link's address. Default: Mesh__Notify__PublicUrl, else that of `mesh serve --host`, else the router's.",
    };

    public KeyLink(Command command, Terminal terminal)
    {
        _terminal = terminal;
        command.Options.Add(_link);
        command.Options.Add(_url);
    }

    /// <summary>Null: the link is not shown.</summary>
    public string? ShownAddress(ParseResult arguments, string data) => IsShown(arguments) ? AddressOf(arguments, data) : null;

    public void Explain(ParseResult arguments, string data)
    {
        var address = AddressOf(arguments, data);
        if (!IsShown(arguments))
            _terminal.Say($"Its sign-in link is {SignInLinks.Of(address, "KEY")}, with the key in place of KEY. --link shows it as a QR code.");
        else if (new Uri(address).IsLoopback)
            _terminal.Say($"That address works only on this computer. For other devices, run `mesh serve --host 0.0.0.0`, or give theirs with --url.");
    }

    private bool IsShown(ParseResult arguments) => _terminal.IsInteractive || arguments.GetValue(_link) || arguments.GetValue(_url) is not null;

    private string AddressOf(ParseResult arguments, string data)
    {
        string?[] known = [_terminal.Variable("Mesh__Notify__PublicUrl"), SignInLink.LastAddress(data), _terminal.Variable("MESH_URL"), RouterAddress.Read(data)];
        return arguments.GetValue(_url) ?? Array.Find(known, address => address is not null && SignInLinks.IsAddress(address)) ?? MeshOptions.DefaultUrl;
    }
}
