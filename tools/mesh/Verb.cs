using System.CommandLine;

namespace Mesh.Tool;

/// <summary>A command whose help ends with an example.</summary>
internal sealed class Verb(string name, string description, string example) : Command(name, description)
{
    public string Example => example;

    /// <summary>Ctrl+C neither cancels it nor ends the program, unless it does so itself.</summary>
    public bool HandlesInterrupt { get; set; }

    /// <summary>Does the work; its faults become exit codes and a line on standard error.</summary>
    public void Does(Terminal terminal, Func<ParseResult, CancellationToken, Task<int>> work) =>
        SetAction((arguments, cancellationToken) => Faults.ReportAsync(terminal.Error, () => work(arguments, cancellationToken)));
}
