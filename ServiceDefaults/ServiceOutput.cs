namespace ServiceDefaults;

/// <summary>What a service tells whoever runs it. Several services may share a process, so they use neither the console nor the process's exit code.</summary>
/// <param name="writeLine">Gets one line, and whether it belongs on standard error. Any thread may call it.</param>
public sealed class ServiceOutput(Action<string, bool> writeLine)
{
    /// <summary>0 unless the service ends itself because of a fault.</summary>
    public int ExitCode { get; set; }

    public static ServiceOutput ToConsole() => new((line, isError) => (isError ? Console.Error : Console.Out).WriteLine(line));

    public void WriteLine(string line) => writeLine(line, false);

    public void WriteError(string line) => writeLine(line, true);
}
