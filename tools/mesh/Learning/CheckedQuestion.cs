using System.Text.RegularExpressions;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Learning;

/// <summary>A question whose answer a program can check: one line of a questions file.</summary>
/// <param name="Accept">A reply is right if it holds one of these as a whole word, in any case.</param>
/// <param name="Answer">A good reply, for the gate to be trained on; without one the first of <paramref name="Accept"/> is taken.</param>
internal sealed record CheckedQuestion(string Domain, string Question, string[] Accept, string? Answer = null)
{
    private const int MostBytes = 16 << 20;
    private const string Example = """{"domain": "sums", "question": "What is 17 + 25?", "accept": ["42"]}""";

    /// <summary>A comma between digits only separates thousands.</summary>
    public bool IsRight(string reply) => Accept.Any(word => Regex.IsMatch(
        Regex.Replace(Nfc.Of(reply), @"(?<=\d),(?=\d{3})", ""), $@"(?<![\w-]){Regex.Escape(Nfc.Of(word))}(?![\w-])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant));

    /// <exception cref="InvalidDataException">A line is no question; the message names it and says why.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static CheckedQuestion[] Load(string path) =>
        [.. JsonLines.Read(path, MostBytes, "question", Example, line => new CheckedQuestion(
            line.Name("domain"), line.Text("question"), [.. line.List("accept").Select(word => word.Trim())], line.Optional("answer")))];
}
