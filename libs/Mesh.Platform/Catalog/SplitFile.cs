using System.Globalization;
using System.Text.RegularExpressions;

namespace Mesh.Platform.Catalog;

/// <summary>One part of a model that lies in several files, named as llama.cpp wants it: <c>NAME-00001-of-00003.gguf</c>.</summary>
/// <param name="Name">What comes before the numbers, with the folder.</param>
/// <param name="Part">From 1.</param>
public sealed partial record SplitFile(string Name, int Part, int Count)
{
    /// <summary>Null for the name of a whole model.</summary>
    public static SplitFile? Of(string path)
    {
        var match = Pattern().Match(path);
        return match.Success ? new(match.Groups[1].Value, Number(match.Groups[2]), Number(match.Groups[3])) : null;

        static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
    }

    /// <summary>The part that stands for the model: the first, or the file itself where it is whole.</summary>
    public static string First(string path) => Of(path)?.PathOf(1) ?? path;

    /// <summary>All files of the model that this one stands for.</summary>
    public static IReadOnlyList<string> All(string path) => Of(path) is { Part: 1, Count: > 0 } split ? [.. Enumerable.Range(1, split.Count).Select(split.PathOf)] : [path];

    public string PathOf(int part) => string.Create(CultureInfo.InvariantCulture, $"{Name}-{part:00000}-of-{Count:00000}.gguf");

    [GeneratedRegex(@"^(.*)-([0-9]{5})-of-([0-9]{5})\.gguf$", RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex Pattern();
}
