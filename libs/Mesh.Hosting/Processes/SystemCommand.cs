using Mesh.Platform.Processes;

namespace Mesh.Hosting.Processes;

/// <summary>A command of the operating system that has ended.</summary>
/// <param name="Error">Its standard error, or why it could not be started.</param>
public sealed record SystemCommand(string Line, int Code, string Output, string Error)
{
    /// <summary>More than a service manager waits for a service to stop.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public bool Succeeded => Code == 0;

    /// <exception cref="ToolException">It does not end.</exception>
    public static async Task<SystemCommand> RunAsync(string[] command, TimeProvider time, CancellationToken cancellationToken)
    {
        var line = string.Join(' ', command);
        try
        {
            var ran = await ChildRun.RunAsync(new(command[0], command[1..]), Timeout, time, cancellationToken);
            var code = ran.ExitCode ?? throw new ToolException(ExitCode.TimedOut, $"`{line}` did not end within {Timeout.TotalSeconds:0} s.");
            return new(line, code, ran.Output, ran.Error.ReplaceLineEndings(" "));
        }
        catch (IOException fault)
        {
            return new(line, -1, "", fault.Message);
        }
    }

    /// <exception cref="ToolException">It failed.</exception>
    public SystemCommand Checked() => Succeeded ? this : throw new ToolException(ExitCode.Refused, $"`{Line}` failed: {(Error.Length > 0 ? Error : Output)}");
}
