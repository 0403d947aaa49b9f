using System.Text;
using System.Text.RegularExpressions;
using Mesh.Ensemble.Gating;

namespace Mesh.Training.Conversations;

/// <summary>A message whose structure is known, because it was put together from its parts.</summary>
/// <param name="Roles">One for each character of <paramref name="Text"/>.</param>
/// <param name="Kind">Null: it only teaches <paramref name="IsTask"/>.</param>
/// <param name="IsTask">See <see cref="MessageMap.Tasks"/>. Null: it teaches nothing of that.</param>
public sealed record MadeMessage(string Text, MessageKind? Kind, IReadOnlyList<WordRole> Roles, bool? IsTask = null);

/// <summary>Puts messages together from a mesh's own questions and the <see cref="Wordings"/>. The same questions give the same messages.</summary>
/// <param name="questions">Single questions of any fields; may be empty.</param>
public sealed partial class MessageMaker(IEnumerable<string> questions)
{
    /// <summary>In characters: three such questions fit into what the gate reads of a message.</summary>
    private const int MaxLength = 130;

    private readonly string[] _questions = [.. questions.Select(question => question.Trim()).Where(question => question.Length is > 0 and <= MaxLength)];
    private readonly Random _random = new(51);
    private readonly StringBuilder _text = new();
    private readonly List<WordRole> _roles = [];

    /// <summary>Each follow-up, statement, single question and task of the wordings once, and up to so many messages made of questions.</summary>
    public List<MadeMessage> Make(int count) =>
    [
        .. Wordings.FollowUps.Select(text => Plain(Typed(text), MessageKind.FollowUp) with { IsTask = text.EndsWith('?') ? false : null }),
        .. Wordings.Before.Concat(Wordings.After).Select(text => Plain(Typed(text), MessageKind.Statement) with { IsTask = false }),
        .. Wordings.Single.Select(text => Plain(text, MessageKind.Question)),
        .. Wordings.Tasks.Select(text => Clause(text, isTask: true)),
        .. Wordings.NoTasks.Select(text => Clause(text, isTask: false)),
        .. Enumerable.Range(0, count).Select(i => (i % 10) switch
        {
            0 => Plain(Typed(Question()), MessageKind.Question),
            1 => Plain(Chance(0.5) ? Question(Clauses) : AsNextTurn(Question()), MessageKind.Question),
            2 => Plain(Chance(0.4) ? Question(Clauses) : Chance(0.3) ? Thing() : Open(Lower(Question())), MessageKind.Question),
            3 => Fragment(),
            4 or 5 => Plain(WithContext(Question()), MessageKind.Question),
            _ => Several(),
        }).DistinctBy(message => message.Text),
    ];

    /// <summary>The places where a question of one part has a clause or a sentence behind it.</summary>
    [GeneratedRegex(@"(?<=\S[,.:]) ")]
    private static partial Regex Clauses { get; }

    [GeneratedRegex(@"^(?![Ww]h|[Hh]ow)[^?,:]{3,70}$")]
    private static partial Regex NoQuestionMark { get; }

    /// <summary>A question for a thing. People also ask for it by its name alone.</summary>
    [GeneratedRegex(@"^(?:[Ww]hat is|[Ww]hat's|Tell me|Give me|Name) (?<thing>the [^.,?]+)[.?]?$")]
    private static partial Regex ForThing { get; }

    [GeneratedRegex(@"\{(?<part>\d)(?<form>[-,]*)\}|\[(?<glue>[^\]]*)\]|[^{\[]+")]
    private static partial Regex Pieces { get; }

    private static MadeMessage Plain(string text, MessageKind kind) => new(text, kind, new WordRole[text.Length]);

    /// <summary>As <see cref="MessageCuts.Clauses"/> gives it.</summary>
    private static MadeMessage Clause(string text, bool isTask)
    {
        var open = text.TrimEnd(':', ',');
        return new(open, null, new WordRole[open.Length], isTask);
    }

    private static string Lower(string text) => text is ['I', ' ' or '\'', ..] ? text : char.ToLowerInvariant(text[0]) + text[1..];

    private static string Ended(string text, char mark) => text[^1] is '?' or '.' or '!' ? text : text + mark;

    private static string Open(string text) => text.TrimEnd('?', '.', '!') is { Length: > 0 } open ? open : text;

    private string Any(IReadOnlyList<string> texts) => texts[_random.Next(texts.Count)];

    private bool Chance(double share) => _random.NextDouble() < share;

    private string Question() => _questions.Length > 0 && Chance(0.7) ? Any(_questions) : Any(Chance(0.85) ? Wordings.Questions : Wordings.Single);

    private string Question(Regex having) => Enumerable.Range(0, 1000).Select(_ => Question()).First(having.IsMatch);

    private string Thing() => ForThing.Match(Question(ForThing)).Groups["thing"].Value;

    private string Statement() => Any(Chance(0.7) ? Wordings.Before : Wordings.After);

    private string Typed(string text) => Chance(0.7) ? text : Chance(0.5) ? Open(text) : Open(text).ToLowerInvariant();

    /// <summary>A new subject that is joined to the last turn, so that "And" alone does not make a follow-up.</summary>
    private string AsNextTurn(string question) => $"{Any(["And", "And", "Now", "Ok and", "What about this:"])} {Lower(question)}";

    /// <summary>What a wrong cut leaves: context, the beginning of a question, which asks nothing, or a short end, which needs the beginning.</summary>
    private MadeMessage Fragment()
    {
        if (Chance(0.3))
            return Plain(Typed($"{Ended(Statement(), '.')} {Statement()}"), MessageKind.Statement);
        if (Chance(0.25) && Question().Split(' ') is { Length: > 5 } words)
            return Plain(string.Join(' ', words[.._random.Next(2, words.Length / 2 + 1)]), MessageKind.Statement);
        for (var tries = 0; tries < 100; tries++)
            if (Question(Clauses) is [.., '?'] text && Clauses.Matches(text)[^1].Index is var at && !text[..at].Contains('?', StringComparison.Ordinal) && at > text.Length / 2)
                return Chance(0.6) ? Plain(text[..at].TrimEnd(',', ':'), MessageKind.Statement) : Plain(text[(at + 1)..], MessageKind.FollowUp);
        return Plain(Statement(), MessageKind.Statement);
    }

    private string WithContext(string question)
    {
        var before = _random.Next(3);
        var text = before == 1 && Chance(0.35)
            ? $"{Open(Statement())}{Any([", ", ", ", ", so ", " and ", ", and ", " - "])}{Lower(question)}"
            : string.Join(' ', Enumerable.Range(0, before).Select(_ => Ended(Statement(), '.')).Append(question));
        var after = before == 0 ? _random.Next(1, 3) : Chance(0.2) ? 1 : 0;
        return after == 0 ? text : string.Join(' ', Enumerable.Range(0, after).Select(_ => Chance(0.7) ? Any(Wordings.After) : Statement()).Prepend(Ended(text, '?')));
    }

    /// <summary>Orders and bare keywords are the hardest to tell from a remark, so they come more often than they do among the questions.</summary>
    private string Part() => Chance(0.08) ? $"{Ended(Any(Wordings.Before), '.')} {Question()}" : Chance(0.3) ? Question(NoQuestionMark) : Question();

    private MadeMessage Several()
    {
        _text.Clear();
        _roles.Clear();
        string[] parts = [.. Enumerable.Range(0, Chance(0.2) ? 3 : 2).Select(_ => Part())];
        var frame = Chance(0.12) ? Any(Wordings.Lists) : Any(Wordings.Joins);
        if (Chance(0.05))
            (frame, parts) = ("{1} {2}", [Ended(Question(), '?'), Any(Wordings.FollowUps)]);
        else if (Chance(0.1))
            (frame, parts) = (Any(Wordings.Things), [Thing(), Thing()]);
        if (parts.Length == 3 && !frame.Contains("{3", StringComparison.Ordinal) && Any(Wordings.Joins) is var next)
            frame = frame.TrimEnd('.')[..^1] + next[2..].Replace("{2", "{3", StringComparison.Ordinal);
        if (Chance(0.25))
            Add(Any(Wordings.Openings) + " ", WordRole.Inside);
        Fill(frame, parts);
        return new(Chance(0.1) ? _text.ToString().ToLowerInvariant() : _text.ToString(), MessageKind.Question, [.. _roles]);
    }

    private void Fill(string frame, string[] parts)
    {
        var filled = 0;
        foreach (var piece in Pieces.Matches(frame).TakeWhile(_ => filled < parts.Length))
        {
            if (!piece.Groups["part"].Success)
            {
                Add(piece.Groups["glue"].Success ? piece.Groups["glue"].Value : piece.Value, filled == 0 ? WordRole.Inside : WordRole.Between);
                continue;
            }
            var (text, form, at) = (parts[filled], piece.Groups["form"].Value, _text.Length);
            if (form.Contains(',', StringComparison.Ordinal) || (filled == 0 && at > 1 && _text[^2] is not ('.' or '!')))
                text = Lower(text);
            Add(form.Contains('-', StringComparison.Ordinal) ? Open(text) : filled < parts.Length - 1 && Chance(0.9) ? Ended(text, '?') : text, WordRole.Inside);
            if (filled++ > 0)
                _roles[at] = WordRole.First;
        }
        if (char.IsLetterOrDigit(_text[^1]) && Chance(0.4))
            Add(frame.StartsWith("Wh", StringComparison.Ordinal) ? "?" : ".", WordRole.Inside);
    }

    private void Add(string text, WordRole role)
    {
        _text.Append(text);
        _roles.AddRange(Enumerable.Repeat(role, text.Length));
    }
}
