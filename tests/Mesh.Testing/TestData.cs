using Xunit;

namespace Mesh.Testing;

/// <summary>Other people's files and programs, which tests/fetch gets. A name is a path in tests/data.txt.</summary>
public static class TestData
{
    /// <summary>SmolLM2-135M-Instruct, a trained model.</summary>
    public const string SmolLm = "models/smollm2-135m-instruct.Q4_1.gguf";

    private static readonly string[][] Lines = [.. File.ReadLines(Path.Combine(Checkout.Root, "tests", "data.txt"))
        .Where(line => line is [not '#', ..]).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];

    /// <summary>Also the names of files that are absent here.</summary>
    public static IEnumerable<string> Names => Lines.Select(line => line[0]);

    /// <summary>The file need not exist.</summary>
    public static string PathOf(string name) => Path.GetFullPath(Path.Combine(Checkout.Root, "artifacts", "test-data", name));

    /// <summary>Why the file is absent, or null. .ci/known-skips accepts only the reason that no contributor can mend.</summary>
    public static string? Missing(string name) =>
        File.Exists(PathOf(name)) ? null : HasSource(name) ? $"tests/fetch has not got {name}." : $"No public source has {name}.";

    public static bool HasSource(string name) => !Lines.Any(line => line[0] == name && line[2] == "none");

    /// <summary>The file's path. It skips the test where the file is absent.</summary>
    public static string Need(string name)
    {
        Skip.If(Missing(name) is not null, Missing(name));
        return PathOf(name);
    }

    /// <summary>One of our own scripts in tests/tools. It skips the test where Debian's Python is absent.</summary>
    public static string Tool(string name)
    {
        Skip.IfNot(File.Exists("/usr/bin/python3"), "The test tools need /usr/bin/python3.");
        return Path.Combine(Checkout.Root, "tests", "tools", name);
    }

    /// <summary>A model with a real family's vocabulary and template, and random weights. It skips as <see cref="Need"/> does.</summary>
    public static string Family(string name) => Need($"families/models/{name}.gguf");
}
