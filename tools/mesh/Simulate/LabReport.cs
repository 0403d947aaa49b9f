using Mesh.Platform.Labs;
using Mesh.Platform.Status;
using Spectre.Console;

namespace Mesh.Tool.Simulate;

internal sealed class LabReport(Terminal terminal) : ILabReport
{
    public void Print(string line) => terminal.Print(line);

    public void Say(string line) => terminal.SayPlain(line);

    public void Table(string[] columns, IEnumerable<string[]> rows)
    {
        var table = Tables.Table(columns);
        foreach (var row in rows)
            table.AddRow(Tables.Cells(row));
        terminal.Out.Write(table);
    }

    public T WithProgress<T>(Func<BeginProgress, T> work) => terminal.Error.Progress().Start(progress => work(progress.Bars()));
}
