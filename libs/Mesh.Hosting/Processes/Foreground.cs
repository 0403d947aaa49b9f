using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Mesh.Hosting.Processes;

/// <summary>Runs a program in place of this one, with its terminal, signals and exit code.</summary>
public static partial class Foreground
{
    private const int BrokenPipe = 13, DefaultAction = 0;

    /// <summary>Windows itself waits 5 s for the programs of a console that is closed.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    /// <param name="variables">Changes to the environment; null removes a variable.</param>
    /// <returns>The exit code. Where this process can become the program, it does not return.</returns>
    /// <exception cref="ToolException">The program cannot be started.</exception>
    public static int Run(string program, IEnumerable<string> arguments, Dictionary<string, string?>? variables = null)
    {
        // On Unix, .NET changes only its own copy of the environment.
        foreach (var (name, value) in variables ?? [])
            if (OperatingSystem.IsWindows())
                Environment.SetEnvironmentVariable(name, value);
            else if ((value is null ? Unset(name) : Set(name, value, overwrite: 1)) != 0)
                throw NotStarted(program, Marshal.GetLastPInvokeErrorMessage());
        if (OperatingSystem.IsWindows())
            return RunAsChild(program, arguments);
        // .NET ignores this signal, and the program would inherit that.
        _ = Signal(BrokenPipe, DefaultAction);
        _ = Execute(program, [program, .. arguments, null]);
        throw NotStarted(program, Marshal.GetLastPInvokeErrorMessage());
    }

    /// <summary>The child shares the console, so it gets every signal of the console too. This process only has to outlive it.</summary>
    internal static int RunAsChild(string program, IEnumerable<string> arguments)
    {
        using var child = new Process { StartInfo = new(program, arguments) };
        if (OperatingSystem.IsWindows())
            child.StartInfo.KillOnParentExit = true;
        using var ended = new ManualResetEventSlim();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => signal.Cancel = true);
        // Windows ends a process as soon as its handler of these returns.
        using var close = PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => ended.Wait(CloseTimeout));
        using var shutdown = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => ended.Wait(CloseTimeout));
        try
        {
            child.Start();
            child.WaitForExit();
            return child.ExitCode;
        }
        catch (Win32Exception fault)
        {
            throw NotStarted(program, fault.Message);
        }
        finally
        {
            ended.Set();
        }
    }

    private static ToolException NotStarted(string program, string reason) => new(ExitCode.Refused, $"Cannot start {program}: {reason}");

    [LibraryImport("libc", EntryPoint = "execvp", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Execute(string file, string?[] arguments);

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Set(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "unsetenv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Unset(string name);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int signal, nint action);
}
