namespace Mesh.Memory.Words;

internal static class BuiltInText
{
    /// <summary>The lines under each <c>[name]</c> of an embedded file.</summary>
    public static IEnumerable<(string Name, string[] Lines)> SectionsOf(string file)
    {
        using var reader = new StreamReader(typeof(BuiltInText).Assembly.GetManifestResourceStream(file)!);
        return reader.ReadToEnd().Split("\n[").Skip(1).Select(section => section.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .Select(lines => (lines[0].TrimEnd(']'), lines[1..]));
    }
}
