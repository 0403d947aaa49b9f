using Mesh.Inference.Tokenizer;
using Mesh.Platform.Entries;
using Mesh.Training.Scores;

namespace Mesh.Evaluation.Perplexity;

/// <summary>Which texts: the shipped gate is trained on four of five and measured on the fifth.</summary>
public enum Part
{
    HeldOut,
    Train,
    All,
}

/// <summary>Texts to measure with: <c>*.jsonl</c>, <c>{"domain", "text"}</c> a line.</summary>
public static class EvalTexts
{
    /// <summary>The domain's name of texts that change domain every few tokens.</summary>
    public const string Switching = "switching";

    /// <summary>The fold that the shipped gate has not seen.</summary>
    public const int HeldOut = 0;

    /// <summary>A last window with fewer tokens than this is left out.</summary>
    public const int MinTokens = 16;

    private const int MaxBytes = 64 << 20;
    private const string Example = """{"domain": "sums", "text": "17 + 25 = 42"}""";

    /// <param name="path">A folder of such files, or one file.</param>
    /// <exception cref="EvaluationException">There is no text.</exception>
    /// <exception cref="InvalidDataException">A line is no text; the message names it and says why.</exception>
    public static IReadOnlyList<(string Domain, string Text)> Read(string path)
    {
        if (!Path.Exists(path))
            throw new EvaluationException($"'{path}' does not exist. --texts must name a .jsonl file or a folder of them.");
        string[] files = Directory.Exists(path) ? [.. Directory.GetFileSystemEntries(path).Where(IsTexts).Order(StringComparer.Ordinal)] : [path];
        var texts = files.SelectMany(file => JsonLines.Read(
            file, MaxBytes, "text", Example, line => (line.Name("domain"), line.Text("text", mayBeEmpty: true)))).ToArray();
        return texts.Length > 0 ? texts
            : throw new EvaluationException(files.Length > 0 ? $"'{path}' has no texts." : $"The folder '{path}' has no .jsonl file.");
    }

    /// <summary>Of each fold of a part: its texts, and then those that switch, made from that fold alone.</summary>
    public static IReadOnlyList<EvalText> Windows(
        IReadOnlyList<(string Domain, string Text)> all, Part part, ModelTokenizer tokenizer, int window, int segment, int limit)
    {
        var made = new List<EvalText>();
        foreach (var fold in Enumerable.Range(0, EvalText.Folds).Where(f => part == Part.All || (f == HeldOut) == (part == Part.HeldOut)))
        {
            var texts = Cut(all, tokenizer, window, fold, limit);
            made.AddRange(texts);
            made.AddRange(Switch(texts, segment, window, seed: 1 + fold));
        }
        return made;
    }

    /// <summary>Every text of a fold cut into windows, one after the other.</summary>
    /// <param name="window">Tokens of a window.</param>
    /// <param name="limit">Most texts of each domain; 0 is no limit.</param>
    public static IReadOnlyList<EvalText> Cut(IReadOnlyList<(string Domain, string Text)> all, ModelTokenizer tokenizer, int window, int fold, int limit = 0)
    {
        int[] begin = tokenizer.Encode("", addSpecial: true);
        var texts = new List<EvalText>();
        var (number, perDomain) = (0, new Dictionary<string, int>());
        foreach (var (domain, text) in all)
        {
            var source = number++;
            if (source % EvalText.Folds != fold)
                continue;
            perDomain[domain] = perDomain.GetValueOrDefault(domain) + 1;
            if (limit > 0 && perDomain[domain] > limit)
                continue;
            foreach (var piece in tokenizer.Encode(text, addSpecial: false, parseSpecial: true).Chunk(window - begin.Length))
                if (piece.Length >= MinTokens)
                    texts.Add(new(domain, source, fold, [.. begin, .. piece], begin.Length + 1));
        }
        return texts;
    }

    /// <summary>Windows of one fold's texts of which every <paramref name="segment"/> tokens come from another domain than those before; each piece is used once, all domains equally often.</summary>
    public static IReadOnlyList<EvalText> Switch(IReadOnlyList<EvalText> texts, int segment, int window, int seed)
    {
        if (texts.Count == 0)
            return [];
        var random = new Random(seed);
        var begin = texts[0].Tokens[..(texts[0].Unscored - 1)];
        var pieces = texts.GroupBy(t => t.Domain).Select(domain =>
        {
            var all = domain.SelectMany(t => t.Tokens.Skip(begin.Length).Chunk(segment)).Where(p => p.Length == segment).ToArray();
            random.Shuffle(all);
            return all;
        }).ToArray();
        if (pieces.Length < 2)
            return [];
        var fewest = pieces.Min(p => p.Length);
        var queues = pieces.Select(p => new Queue<int[]>(p.Take(fewest))).ToArray();
        var made = new List<EvalText>();
        Queue<int[]>? last = null;
        while (true)
        {
            var tokens = new List<int>(begin);
            while (tokens.Count + segment <= window)
            {
                // The fullest, so that no domain runs out before the others; chance among equals.
                if (queues.Where(q => q != last && q.Count > 0).OrderByDescending(q => q.Count).ThenBy(_ => random.Next()).FirstOrDefault() is not { } next)
                    return made;
                tokens.AddRange(next.Dequeue());
                last = next;
            }
            made.Add(new(Switching, -1 - (EvalText.Folds * made.Count) - texts[0].Fold, texts[0].Fold, [.. tokens], begin.Length + 1));
        }
    }

    /// <summary>Not the files "._NAME", in which macOS keeps attributes on other file systems.</summary>
    private static bool IsTexts(string file) => file.EndsWith(".jsonl", StringComparison.OrdinalIgnoreCase) && !Path.GetFileName(file).StartsWith("._", StringComparison.Ordinal);
}
