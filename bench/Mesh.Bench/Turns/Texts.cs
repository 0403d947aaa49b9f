using System.Text;
using System.Text.Json.Nodes;
using Mesh.Bench.Running;

namespace Mesh.Bench.Turns;

/// <summary>Pieces of the bundled models' test texts: prose, code and sums.</summary>
internal static class Texts
{
    private static readonly string All = string.Join(' ', Directory.GetFiles(Path.Combine(Models.Bundled, "eval"), "*.jsonl").Order()
        .SelectMany(File.ReadLines).Select(line => (string)JsonNode.Parse(line)!["text"]!).Where(text => Ascii.IsValid(text))
        // In a message, llama-server reads a control token as one token, and the mesh as text.
        .Select(text => text.Replace("<|im_start|>", " ").Replace("<|im_end|>", " "))
        .SelectMany(text => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)));

    /// <summary>A label gives the same text in every run. It starts with a number, so that no cache knows it from another label.</summary>
    public static string Of(string label, int characters)
    {
        var random = new Random(label.Aggregate(0, (seed, letter) => unchecked(31 * seed + letter)));
        return $"{random.Next(1_000_000)} {All.AsSpan(random.Next(All.Length - characters), characters)}";
    }
}
