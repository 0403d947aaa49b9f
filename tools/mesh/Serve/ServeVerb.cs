using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Mesh.Hosting.Starting;
using Mesh.Platform.Status;

namespace Mesh.Tool.Serve;

/// <summary><c>mesh serve</c>: the whole mesh without Aspire. Its words, messages and exit codes are AppHost's.</summary>
internal static class ServeVerb
{
    public const string Name = "serve";

    public static Command Create(Terminal terminal)
    {
        var command = new Verb(Name, "Run the mesh on this machine.", "mesh serve model.gguf")
        {
            TreatUnmatchedTokensAsErrors = false, // models and settings
            HandlesInterrupt = true,
        };
        command.Options.Add(new HelpOption { Action = new ServeHelp() });
        command.Does(terminal, (arguments, _) => RunAsync([.. arguments.UnmatchedTokens]));
        return command;
    }

    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] words)
    {
        if (words.Any(word => word is "--help" or "-h" or "-?"))
        {
            Console.WriteLine(Help.OfServe);
            return ExitCode.Ok;
        }
        try
        {
            await ServeOrJoin.RunAsync(words, TimeProvider.System);
            return ExitCode.Ok;
        }
        // The system's message names the cause and the file, as for a full disk.
        catch (Exception fault) when (fault is StartException or IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"error: {PlainText.OfLines(fault.Message)}");
            return ExitCode.Refused;
        }
    }

    private sealed class ServeHelp : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine(Help.OfServe);
            return ExitCode.Ok;
        }
    }
}
