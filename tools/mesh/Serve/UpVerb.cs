using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Mesh.Hosting.Processes;
using Mesh.Platform.Paths;
using Mesh.Platform.Processes;

namespace Mesh.Tool.Serve;

/// <summary><c>mesh up</c>: AppHost takes the place of this process. So signals, the terminal and the exit code are AppHost's own. In an archive it is <c>mesh serve</c>.</summary>
internal static class UpVerb
{
    private const string NotInstalled = "`mesh up` belongs to the installed package. In a checkout: dotnet run --project AppHost";

    public static Command Create(Terminal terminal)
    {
        var command = new Verb("up", "Start the mesh on this machine.", "mesh up model.gguf")
        {
            TreatUnmatchedTokensAsErrors = false, // models and settings, which AppHost knows
            HandlesInterrupt = true,
        };
        command.Options.Add(new HelpOption { Action = new AppHostHelp() });
        command.Does(terminal, (arguments, _) => RunAsync([.. arguments.UnmatchedTokens]));
        return command;
    }

    private static Task<int> RunAsync(string[] arguments) => Installation.IsArchive
        ? ServeVerb.RunAsync(arguments)
        : Task.FromResult(Foreground.Run(ChildRun.Dotnet, [Path.Combine(Installation.Folder ?? throw ToolException.Usage(NotInstalled), "AppHost.dll"), .. arguments]));

    /// <summary>AppHost lists its settings itself.</summary>
    private sealed class AppHostHelp : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            try
            {
                return RunAsync(["--help"]).GetAwaiter().GetResult();
            }
            catch (ToolException fault)
            {
                parseResult.InvocationConfiguration.Error.WriteLine(fault.Message);
                return ExitCode.Usage;
            }
        }
    }
}
