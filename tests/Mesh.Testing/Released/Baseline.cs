using Xunit;

namespace Mesh.Testing.Released;

/// <summary>The files in tests/released: what the manual offers to users.</summary>
public static class Baseline
{
    /// <summary>Fails if a line of the file is missing today or has another value. A line is <c>name</c> or <c>name = value</c>, then an optional <c> # comment</c>.</summary>
    public static void AssertKept(string file, IEnumerable<string> today) => AssertKept(file, today, Breaks);

    public static void AssertKept(string file, IEnumerable<string> today, Func<string, string, IEnumerable<string>> breaks)
    {
        var text = Join(today);
        AssertKept(file, text, breaks, () => text);
    }

    /// <summary>As <see cref="AssertKept(string, IEnumerable{string})"/>, but a new baseline takes only the names that the manual shows.</summary>
    public static void AssertShownKept(string file, string[] today) =>
        AssertKept(file, Join(today), Breaks, () => Join(today.Where(line => ManualSurface.Shows(line.Split(" = ")[0]))));

    /// <param name="breaks">Compares the released text with today's.</param>
    /// <param name="take">The text of a new baseline.</param>
    public static void AssertKept(string file, string today, Func<string, string, IEnumerable<string>> breaks, Func<string> take)
    {
        var path = Path.Combine(Checkout.Root, "tests", "released", file);
        if (Environment.GetEnvironmentVariable("MESH_WRITE_RELEASED") == "1")
            File.WriteAllText(path, take());
        var released = File.ReadAllText(path);
        Assert.False(string.IsNullOrWhiteSpace(released), $"tests/released/{file} is empty.");
        string[] found = [.. breaks(released, today)];
        Assert.True(found.Length == 0, $"This breaks what was released (tests/released/{file}):\n{string.Join('\n', found)}");
    }

    public static IEnumerable<string> Breaks(string released, string today)
    {
        var now = Entries(today);
        foreach (var (name, value) in Entries(released))
            if (!now.TryGetValue(name, out var current))
                yield return $"{name}: removed";
            else if (current != value)
                yield return $"{name}: changed from '{value}' to '{current}'";
    }

    public static Dictionary<string, string> Entries(string text) => text.ReplaceLineEndings("\n").Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(line => line.Split(" # ")[0].Split(" = ", 2)).ToDictionary(parts => parts[0], parts => parts.ElementAtOrDefault(1) ?? "");

    private static string Join(IEnumerable<string> lines) => string.Concat(lines.Distinct().Order(StringComparer.Ordinal).Select(line => line + "\n"));
}
