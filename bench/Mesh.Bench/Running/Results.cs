namespace Mesh.Bench.Running;

/// <summary>Figures and checks as one table. Each is also told when it is known, because a run is long and may not come to its end.</summary>
internal sealed class Results(string section)
{
    private readonly List<string> _rows = [];
    private int _failed;

    /// <summary>The first column of the rows that follow.</summary>
    public string Section { get; set; } = "";

    public double Add(string what, double value, string format = "0")
    {
        Add(what, value.ToString(format));
        return value;
    }

    public void Check(string what, bool holds, string seen)
    {
        _failed += holds ? 0 : 1;
        Add(what, $"{(holds ? "ok" : "FAILED")}: {seen}");
    }

    /// <returns>The exit code: 1 if a check failed.</returns>
    public int Print()
    {
        Console.WriteLine($"| {section} | what | result |\n| --- | --- | --- |");
        _rows.ForEach(Console.WriteLine);
        Target.Print();
        return _failed == 0 ? 0 : 1;
    }

    private void Add(string what, string value)
    {
        _rows.Add($"| {Section} | {what} | {value.ReplaceLineEndings(" ").Replace('|', '/')} |");
        Progress.Say($"{Section}: {what}: {value}");
    }
}
