using System.Text.RegularExpressions;

namespace Mesh.Memory.Subjects;

/// <summary>What clients put around a message: time stamps, senders, metadata and reminders. Only the ends of a message are read as such.</summary>
public static partial class Envelope
{
    private const int MaxLayers = 32, MaxLength = 256 << 10, TimeoutMilliseconds = 1000;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant;

    private const string Clock = @"\d\d?:\d\d(:\d\d([.,]\d{1,9})?)?(\s?[ap]m)?(\s?(?-i:Z|UTC|[A-Z]{1,3}T)\b)?(\s?[+-]\d\d?(:?\d\d)?)?";
    private const string Date = @"(\d{1,4}[-./年]\d\d?[-./月]\d{1,4}日?|\p{L}{3,9}\.? \d\d?(st|nd|rd|th)?,? \d{4}|\d\d?\.? \p{L}{3,9}\.?,? \d{4})";
    private const string Moment = $@"(((mon|tue|wed|thu|fri|sat|sun)\w{{0,6}},? )?{Date}(T|,? | at | [-–—] ){Clock})";
    private const string Inside = @"[^\[\]()【】\n]{0,120}";
    private const string Name = @"(?-i:\p{Lu}[\p{Ll}'.-]{1,20}( \p{Lu}[\p{L}'.-]{0,20}){0,2}|\p{Lo}{2,4})";
    private const string Handle = @"[\w.#-]{1,40}";
    private const string Field = @"(from|sender|sent( at| by| on)?|received|author|user(name)?|channel|(message|msg|chat|user|sender|thread|session)[ _-]?(id|name)"
        + @"|time ?(stamp|zone)|(current|local|today's) (date|time)( and time|/?time)?|metadata)""?\s?[:=]";

    /// <summary>A time in brackets. "[John 3:16]" has neither a date, nor the form of a clock.</summary>
    private const string Stamp = $@"([\[(【]{Clock}[\])】]|(?=[^\]\n]{{0,160}}({Date}|\d\d:\d\d|\d\s?[ap]m\b))"
        + $@"(\[[^\[\]\n]{{0,120}}\d:\d\d[^\[\]\n]{{0,120}}\]|[(【]{Inside}\d:\d\d{Inside}[)】]))";

    private const string Today = $@"(today is|(the )?(current|today's) (date|time)( and time)?(:| is)) ({Moment}|(\p{{L}}{{3,9}},? )?{Date}|{Clock})";
    private const string Note = $@"\[({Field}|(system|reminder|context|sent)\b)[^\[\]]{{0,500}}\]|<!--(?s:.{{0,2000}}?)-->";

    /// <summary>A lone "From:" without an address may be where a journey starts.</summary>
    private const string Line = $@"((?!from:[^@\n]{{0,120}}\n(?![\w -]{{1,20}}:|\r?\n)){Field}[^\n?？]{{1,120}}|{Today}\.?|sent (from|via) [\w ]{{1,30}}"
        + $@"|([\p{{L}} ]{{0,20}}(date|time|now|datum|zeit|fecha|hora|heure|дата|время|时间)[\p{{L}} ]{{0,12}}[:：] ?|sent (at |on )?)?{Moment}( \({Inside}\))?\.?)";

    private const string Json = $@"\{{(?=[^{{}}]{{0,1000}}""{Field})(?>[^{{}}]|\{{[^{{}}]{{0,1000}}\}}){{1,2000}}\}}";
    private const string Block = $@"([^\n?]{{0,60}}(metadata|untrusted)[^\n?]{{0,80}}:\s{{1,4}}(```[^`]{{0,8000}}```|{Json})|```(json)?\s{{1,4}}{Json}\s{{1,4}}```|{Json}"
        + @"|---\r?\n([\w -]{1,30}:[^\n]{0,200}\n){1,20}---)";

    /// <summary>What the person wrote. Empty if the client wrote all of it.</summary>
    public static string Remove(string message)
    {
        var text = message.AsSpan().Trim();
        try
        {
            for (var (i, before) = (0, MaxLength + 1); i < MaxLayers && text.Length < before; i++)
            {
                before = text.Length;
                text = WithoutTag(text).Trim();
                if (Start().EnumerateMatches(text) is var starts && starts.MoveNext())
                    text = text[starts.Current.Length..].TrimStart();
                else if (End().EnumerateMatches(text, Math.Max(0, text.Length - 4000)) is var ends && ends.MoveNext())
                    text = text[..ends.Current.Index].TrimEnd();
            }
        }
        catch (RegexMatchTimeoutException)
        {
            // The rest counts as the message.
        }
        return text.ToString();
    }

    /// <summary>Splits off a start such as "Ann: ". Its form does not tell whether it is a sender or a subject.</summary>
    internal static (string? Label, string Text) SplitLabel(string text) =>
        Label().Match(text) is { Success: true } match ? (match.Groups["name"].Value, text[match.Length..]) : (null, text);

    private static ReadOnlySpan<char> WithoutTag(ReadOnlySpan<char> text)
    {
        if (text is [.., '>'] && text.LastIndexOf("</") is > 0 and var close && NameAt(text[(close + 2)..]) is var last
            && Math.Max(text.LastIndexOf($"<{last}>"), text.LastIndexOf($"<{last} ")) is >= 0 and var open && IsOfClient(last, text[open..]))
            return text[..open];
        if (text is not ['<', ..] || NameAt(text[1..]) is not [_, ..] name)
            return text;
        var (start, end) = (text.IndexOf('>') + 1, text.IndexOf($"</{name}>"));
        if (end < start)
            return IsOfClient(name, text[..start]) && text[..start].EndsWith("/>") ? text[start..] : text;
        var rest = text[(end + name.Length + 3)..];
        return MessageTag().IsMatch(name) ? string.Concat(text[start..end], rest) : IsOfClient(name, text[..end]) ? rest : text;
    }

    private static string NameAt(ReadOnlySpan<char> text) => text.IndexOfAny('>', ' ') is > 0 and <= 64 and var end ? text[..end].ToString() : "";

    /// <summary>A document or code in tags is what the question is about, so it stays. A "context" may be either.</summary>
    private static bool IsOfClient(string tag, ReadOnlySpan<char> block) => tag == "context" ? Metadata().IsMatch(block) : ClientTag().IsMatch(tag);

    [GeneratedRegex($@"{Today}|{Moment}|\b{Field}", Options, TimeoutMilliseconds)]
    private static partial Regex Metadata();

    [GeneratedRegex(@"reminder|meta|context|environment|instruction|memor|system|sender|session|time|^(env|date|ide_opened_file|additional_data)$|[_-](date|info|details|hook|note|state)$", Options)]
    private static partial Regex ClientTag();

    [GeneratedRegex(@"^(user|(user[_-]?)?(query|message|msg|request|question|input|prompt|task))$", Options)]
    private static partial Regex MessageTag();

    [GeneratedRegex($@"\A({Block}|{Note}|{Today}\.\s|{Line}\r?(\n|\z)|{Name},? ([-–—] )?({Stamp}|{Moment}|(today at )?{Clock})(:\s|\r?\n)"
        + $@"|({Stamp}|\[(\p{{L}}{{2,9}},? )?{Date}\]|{Moment}(?=\s?[-–—|:]\s|\s(?-i:[\p{{Lu}}\p{{Lo}}<¿\[]))|{Clock}(?= [<|]| {Name}: ))"
        + $@"(\s?[-–—|:](?=\s))?( ({Name}|(?-i:[a-z][a-z\d_.]{{1,30}}))( \({Inside}\))?(:\s|：))?"
        + $@"|<@?(?<nick>{Handle})>:? (?=(?-i:[\p{{Lu}}\p{{Lo}}¿]))(?!(?s:.*)</\k<nick>>)|<@!?\w{{1,40}}>|@{Handle}[:,]\s|{Name} \((@|id:|\+){Handle}\):\s)", Options, TimeoutMilliseconds)]
    private static partial Regex Start();

    [GeneratedRegex($@"(\n(?<![:：]\s{{1,4}})({Block}|{Line}|{Stamp}|(--|—) ?{Name})|{Note}|\[(?<=[?？.!。]\s?\[){Clock}\]"
        + $@"|[\[(](?<=[?？.!。]\s{{0,4}}.)({Inside}{Moment}|sent\b){Inside}[\])]| (?<=[?？] )([-–—|] )?{Moment})\z", Options, TimeoutMilliseconds)]
    private static partial Regex End();

    [GeneratedRegex($@"\A((\*\*)?(?<name>{Name}|(?-i:[a-z][a-z\d_.]{{1,30}})(?=: (?-i:\p{{Lu}})))( says| said| wrote| asks)?(\*\*)?(:(\*\*)?\s|：)|\[(?<name>{Name}|{Handle})\]:?\s)\s{{0,4}}(?=\S)", Options)]
    private static partial Regex Label();
}
