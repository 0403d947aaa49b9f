using System.CommandLine;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Documents;

/// <summary>One run of a verb of <c>mesh docs</c>.</summary>
internal sealed class DocsCall(MeshOptions mesh, ParseResult arguments, Terminal terminal) : IDisposable
{
    private GovernanceClient? _router;

    public ParseResult Arguments => arguments;

    public bool IsJson => mesh.IsJson(arguments);

    public string Data => mesh.Data(arguments);

    public static Verb Does(Verb verb, Terminal terminal, Func<DocsCall, CancellationToken, Task<int>> work)
    {
        var mesh = new MeshOptions(verb, terminal);
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var call = new DocsCall(mesh, arguments, terminal);
            return await work(call, cancellationToken);
        });
        return verb;
    }

    public static Argument<string> Name() => new("name") { Description = "A collection's name or id." };

    public static Option<bool> Yes() => new("--yes") { Description = "Do not ask for confirmation." };

    /// <param name="starts">Whether it starts the mesh if none runs.</param>
    public async Task<DocumentClient> OpenAsync(CancellationToken cancellationToken, bool starts = false)
    {
        var access = new MeshAccess(mesh, arguments, terminal);
        _router = starts ? (await access.OpenOrStartAsync(null, cancellationToken)).Router : await access.OpenRouterAsync(cancellationToken);
        (_router.Service, _router.WaitsWhenBusy) = (Problem.Router, true);
        return new(_router);
    }

    /// <exception cref="ToolException">The answer is no, or nobody can be asked.</exception>
    public async Task ConfirmAsync(string effect, Option<bool> yes, CancellationToken cancellationToken)
    {
        if (arguments.GetValue(yes))
            return;
        if (!mesh.IsInteractive(arguments))
            throw ToolException.Usage($"{effect} Cannot ask for confirmation here. Use --yes.");
        if (!await terminal.ConfirmAsync($"{Plain.Of(effect)} Go on?", cancellationToken))
            throw ToolException.Refused("Nothing was changed.");
    }

    public void Dispose() => _router?.Dispose();
}
