namespace Mesh.Testing.Models;

/// <summary>Chat templates of real model families. Tests are skipped where they are absent.</summary>
public static class SharedTemplates
{
    public static string Read(string name) => File.ReadAllText(PathOf(name));

    public static string PathOf(string name) => TestData.Need(Listed(".jinja", ".j2").First(file => Path.GetFileNameWithoutExtension(file) == name));

    /// <summary>All that have a public source, and the others where they are present.</summary>
    public static IEnumerable<string> Names() => Present(".jinja", ".j2").Select(file => Path.GetFileNameWithoutExtension(file));

    /// <summary>As <see cref="Names"/>, without the three that only the tiny models use.</summary>
    public static IEnumerable<string> Files() => Present(".jinja");

    private static IEnumerable<string> Present(params string[] extensions) =>
        Listed(extensions).Where(name => TestData.HasSource(name) || TestData.Missing(name) is null).Select(TestData.Need);

    private static IEnumerable<string> Listed(params string[] extensions) => TestData.Names
        .Where(name => name.StartsWith("families/", StringComparison.Ordinal) && extensions.Contains(Path.GetExtension(name)))
        .Order(StringComparer.Ordinal);
}
