using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Texts;

namespace Mesh.Tool.Learning;

/// <summary>A question whose answer a program can check: one line of a questions file.</summary>
/// <param name="Accept">A reply is right if it holds one of these as a whole word, in any case.</param>
/// <param name="Answer">A good reply, for the gate to be trained on; without one the first of <paramref name="Accept"/> is taken.</param>
internal sealed record CheckedQuestion(string Domain, string Question, string[] Accept, string? Answer = null)
{
    private const int MostBytes = 16 << 20;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    /// <summary>A comma between digits only separates thousands.</summary>
    public bool IsRight(string reply) => Accept.Any(word => Regex.IsMatch(
        Regex.Replace(reply, @"(?<=\d),(?=\d{3})", ""), $@"(?<![\w-]){Regex.Escape(word)}(?![\w-])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant));

    /// <exception cref="ToolException">A line is no question; the message names it.</exception>
    public static CheckedQuestion[] Load(string path) =>
        [.. TextFile.ReadLines(path, MostBytes).Index().Where(line => !string.IsNullOrWhiteSpace(line.Item)).Select(line => Parse(line.Item, $"'{path}', line {line.Index + 1}"))];

    private static CheckedQuestion Parse(string line, string place)
    {
        try
        {
            var read = JsonSerializer.Deserialize<CheckedQuestion>(line, Json);
            if (read is { Accept.Length: > 0 } && !read.Accept.Append(read.Domain).Append(read.Question).Any(string.IsNullOrWhiteSpace))
                return read;
        }
        catch (JsonException)
        {
            // The one message below says more to people than the serializer's.
        }
        throw ToolException.Usage($$"""{{place}} is no question. Write {"domain": "sums", "question": "What is 17 + 25?", "accept": ["42"]}.""");
    }
}
