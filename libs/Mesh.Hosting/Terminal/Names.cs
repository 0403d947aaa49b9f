namespace Mesh.Hosting.Terminal;

internal static class Names
{
    private const int MaxNamed = 4;

    /// <summary>Short enough for one line, however many there are.</summary>
    public static string Some(string[] names) => string.Join(", ", names.Take(MaxNamed)) + (names.Length > MaxNamed ? $" and {names.Length - MaxNamed} more" : "");
}
