namespace Mesh.Bench.Running;

/// <summary>A target beside what was measured, met or missed.</summary>
internal static class Target
{
    private static readonly List<string> Lines = [];

    public static void AtLeast(string what, double target, double measured, string format = "0.00") =>
        Say(what, $">= {target.ToString(format)}", measured.ToString(format), measured >= target);

    public static void AtMost(string what, double target, double measured, string format = "0.00") =>
        Say(what, $"<= {target.ToString(format)}", measured.ToString(format), measured <= target);

    /// <summary>Lists all targets, after the tables.</summary>
    public static void Print()
    {
        Console.WriteLine();
        Lines.ForEach(Console.WriteLine);
    }

    private static void Say(string what, string target, string measured, bool met) => Lines.Add($"- {what}: {measured}, target {target}: {(met ? "met" : "missed")}");
}
