using Mesh.Serving.Results;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Learning;

/// <summary>A question whose answer a program can check: one line of a questions file.</summary>
/// <param name="Accept">The right answers, in any case.</param>
/// <param name="Answer">A good reply, for the gate to be trained on; without one the first of <paramref name="Accept"/> is taken.</param>
internal sealed record CheckedQuestion(string Domain, string Question, string[] Accept, string? Answer = null)
{
    private const int MostBytes = 16 << 20;
    private const string Example = """{"domain": "sums", "question": "What is 17 + 25?", "accept": ["42"]}""";

    /// <summary>Whether the reply's end may overrule what came before, as it can for a choice or an amount.</summary>
    public bool NeedsWholeReply => AcceptedBy(new(Question)).Length > 0;

    /// <summary>
    /// A choice, an amount, a formula and JSON are checked by the reply's result, since a search would find the "A" or the "42" in the
    /// working of a wrong answer. Words, and replies without a clear result, are searched.
    /// </summary>
    /// <param name="isCut">The reply ended at the token limit.</param>
    public bool IsRight(string reply, bool isCut = false)
    {
        var (reader, mentions) = (new ResultReader(Question), new Mentions(reply));
        var (accepted, result) = (AcceptedBy(reader), reader.Read(reply, isCut));
        if (result is not null && !mentions.Denies(result.Value)
            && accepted.Any(one => one.Kind == result.Kind || (one.Kind, result.Kind) is (ResultKind.Number, ResultKind.Formula)))
            return accepted.Any(one => one.AgreesWith(result));
        // A reply that names several options has chosen none.
        var namesOther = reader.HasOptions && accepted.Any(one => one.Kind == ResultKind.Choice) && Options.Any(letter =>
            !accepted.Any(one => one.Value.Split(',').Contains(letter)) && mentions.Affirms(letter));
        return !namesOther && Accept.Any(mentions.Affirms);
    }

    /// <exception cref="InvalidDataException">A line is no question; the message names it and says why.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static CheckedQuestion[] Load(string path) =>
        [.. JsonLines.Read(path, MostBytes, "question", Example, line => new CheckedQuestion(
            line.Name("domain"), line.Text("question"), [.. line.List("accept").Select(word => word.Trim())], line.Optional("answer")))];

    /// <summary>The letters from A on that the question has as labels.</summary>
    private IEnumerable<string> Options => Enumerable.Range('A', 26).Select(letter => $"{(char)letter}")
        .TakeWhile(letter => ").:]".Any(end => Question.Contains(letter + end, StringComparison.OrdinalIgnoreCase)));

    /// <summary>The right answers that are more than words.</summary>
    private AnswerResult[] AcceptedBy(ResultReader reader) =>
        [.. Accept.Select(word => reader.Read(word)).OfType<AnswerResult>().Where(one => one.Kind != ResultKind.Text)];
}
