using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using System.Runtime.InteropServices;
using Mesh.Platform.Paths;

namespace Mesh.Tool.Verbs;

/// <summary>
/// <c>mesh up</c>: this process becomes AppHost. So signals, the terminal and the exit code are AppHost's own, and nothing stands between them that could die alone.
/// </summary>
internal static partial class UpVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("up", "Start the mesh on this machine.", "mesh up")
        {
            TreatUnmatchedTokensAsErrors = false, // settings, which AppHost knows
        };
        command.Options.Add(new HelpOption { Action = new AppHostHelp() });
        command.Does(terminal, (arguments, _) => throw Become(arguments.UnmatchedTokens));
        return command;
    }

    /// <summary>Returns only where it failed.</summary>
    private static ToolException Become(IEnumerable<string> arguments)
    {
        if (Installation.Folder is not { } folder)
            return ToolException.Usage("`mesh up` belongs to the installed package. In a checkout: dotnet run --project AppHost");
        string?[] command = ["dotnet", Path.Combine(folder, "AppHost.dll"), .. arguments, null];
        _ = Execute("dotnet", command);
        return new(ExitCode.Refused, $"dotnet was not started: {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    [LibraryImport("libc", EntryPoint = "execvp", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Execute(string file, string?[] arguments);

    /// <summary>AppHost lists its settings itself.</summary>
    private sealed class AppHostHelp : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Error.WriteLine(Become(["--help"]).Message);
            return ExitCode.Usage;
        }
    }
}
