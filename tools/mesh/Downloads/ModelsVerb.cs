using System.CommandLine;
using Mesh.Hub;

namespace Mesh.Tool.Downloads;

/// <summary><c>mesh models</c>: the models of the hub that are on this machine.</summary>
internal static class ModelsVerb
{
    public static Command Create(Terminal terminal) => new("models", "Manage downloaded files, without a mesh.")
    {
        PullVerb.Create(terminal), ListVerb.Create(terminal), RemoveVerb.Create(terminal),
    };

    /// <summary>Does the work with the hub that the environment names; its faults become exit codes.</summary>
    public static void Does(this Verb verb, Terminal terminal, Func<ParseResult, HubSettings, CancellationToken, Task<int>> work) =>
        verb.Does(terminal, (arguments, cancellationToken) => HubErrors.ReportAsync(() => work(arguments, HubSettings.From(terminal.Variable), cancellationToken)));
}
