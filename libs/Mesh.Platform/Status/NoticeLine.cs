namespace Mesh.Platform.Status;

/// <summary>A line of a service's output that a quiet terminal shows too, although it is no warning.</summary>
public static class NoticeLine
{
    private const string Prefix = "notice: ";

    public static string Of(string text) => Prefix + PlainText.Of(text);

    /// <returns>Null for any other line.</returns>
    public static string? Parse(string line) => line.StartsWith(Prefix, StringComparison.Ordinal) ? line[Prefix.Length..] : null;
}
