using System.Text.Json.Nodes;
using Mesh.Testing;

namespace Mesh.Inference.Tests;

/// <summary>Models on disk: the embedded ones of this repository, and those of tests/fetch, which skip a test where they are absent.</summary>
internal static class TestModels
{
    public static readonly string[] EmbeddedNames = ["arithmetic", "code", "generalist", "lexicon", "scripture", "unix"];

    public static string Embedded(string name) => Checkout.Model(name);

    public static string Arithmetic => Embedded("arithmetic");

    public static string SmolLm() => TestData.Need(TestData.SmolLm);

    public static string Family(string name) => TestData.Family(name);

    /// <summary>Conversations and the prompts that real templates make of them.</summary>
    public static IEnumerable<JsonNode> FamilyCases() => File.ReadLines(TestData.Need("families/cases.jsonl")).Select(line => JsonNode.Parse(line)!);
}

/// <summary>A file that is gone when the test is over.</summary>
internal sealed class TemporaryFile : IDisposable
{
    public string Path { get; } = System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"mesh-{Guid.NewGuid():N}.gguf");

    public TemporaryFile Write(ReadOnlySpan<byte> bytes)
    {
        File.WriteAllBytes(Path, bytes);
        return this;
    }

    public void Dispose() => File.Delete(Path);
}
