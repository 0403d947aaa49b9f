using System.Text;
using Mesh.Templates.Refusals;
using Mesh.Templates.Values;

namespace Mesh.Templates.Builtins;

/// <summary>Methods of Python's texts, lists and dictionaries. Those that would change a value are missing: templates may not.</summary>
internal static class Methods
{
    private static readonly Dictionary<string, Func<string, Arguments, object?>> OfTexts = new()
    {
        ["strip"] = (text, a) => Strip(text, a, true, true),
        ["lstrip"] = (text, a) => Strip(text, a, true, false),
        ["rstrip"] = (text, a) => Strip(text, a, false, true),
        ["split"] = (text, a) => Split(text, a, fromRight: false),
        ["rsplit"] = (text, a) => Split(text, a, fromRight: true),
        ["splitlines"] = (text, _) => new ListValue((text.EndsWith('\n') ? text[..^1] : text) is { Length: > 0 } lines ? lines.ReplaceLineEndings("\n").Split('\n') : []),
        ["partition"] = (text, a) => text.Split(a.Text(0, "sep"), 2) is [var head, var tail] ? new TupleValue([head, a.Text(0, "sep"), tail]) : new TupleValue([text, "", ""]),
        ["startswith"] = (text, a) => Any(a, part => text.StartsWith(part, StringComparison.Ordinal)),
        ["endswith"] = (text, a) => Any(a, part => text.EndsWith(part, StringComparison.Ordinal)),
        ["removeprefix"] = (text, a) => a.Text(0, "prefix") is var part && text.StartsWith(part, StringComparison.Ordinal) ? text[part.Length..] : text,
        ["removesuffix"] = (text, a) => a.Text(0, "suffix") is { Length: > 0 } part && text.EndsWith(part, StringComparison.Ordinal) ? text[..^part.Length] : text,
        ["upper"] = (text, _) => text.ToUpperInvariant(),
        ["lower"] = (text, _) => text.ToLowerInvariant(),
        ["casefold"] = (text, _) => text.ToLowerInvariant(),
        ["capitalize"] = (text, _) => Capitalized(text),
        ["title"] = (text, _) => Titled(text),
        ["replace"] = (text, a) => Replaced(a.Runtime, text, a.Text(0, "old"), a.Text(1, "new"), a.Integer(2, "count", -1)),
        ["find"] = (text, a) => Place(text, text.IndexOf(a.Text(0, "sub"), StringComparison.Ordinal)),
        ["rfind"] = (text, a) => Place(text, text.LastIndexOf(a.Text(0, "sub"), StringComparison.Ordinal)),
        ["index"] = (text, a) => text.IndexOf(a.Text(0, "sub"), StringComparison.Ordinal) is >= 0 and var at ? Place(text, at) : throw NotFound(),
        ["count"] = (text, a) => a.Text(0, "sub") is { Length: > 0 } part ? (long)text.Split(part).Length - 1 : text.Length + 1L,
        ["join"] = (text, a) => Joined(a.Runtime, text, a.Runtime.Items(a[0, "iterable"])),
        ["format"] = (text, a) => Formats.Braces(a, text),
        ["zfill"] = (text, a) => Padded(a, text, '0'),
        ["isdigit"] = (text, _) => text.Length > 0 && text.All(char.IsDigit),
        ["isnumeric"] = (text, _) => text.Length > 0 && text.All(char.IsNumber),
        ["isalpha"] = (text, _) => text.Length > 0 && text.All(char.IsLetter),
        ["isalnum"] = (text, _) => text.Length > 0 && text.All(char.IsLetterOrDigit),
        ["isspace"] = (text, _) => text.Length > 0 && text.All(char.IsWhiteSpace),
        ["isupper"] = (text, _) => text.Any(char.IsUpper) && !text.Any(char.IsLower),
        ["islower"] = (text, _) => text.Any(char.IsLower) && !text.Any(char.IsUpper),
    };

    private static readonly Dictionary<string, Func<DictionaryValue, Arguments, object?>> OfDictionaries = new()
    {
        ["get"] = (dictionary, a) => a[0, "key"] is { } key && dictionary.TryGetValue(key, out var value) ? value : a[1, "default"],
        ["keys"] = (dictionary, _) => new ListValue(dictionary.Keys),
        ["values"] = (dictionary, _) => new ListValue(dictionary.Values),
        ["items"] = (dictionary, a) => Items(a.Runtime, dictionary),
        ["copy"] = (dictionary, _) => dictionary,
    };

    private static readonly Dictionary<string, Func<ListValue, Arguments, object?>> OfLists = new()
    {
        ["index"] = (list, a) => list.FindIndex(item => Truth.Same(item, a[0, "value"])) is >= 0 and var at ? (long)at : throw NotFound(),
        ["count"] = (list, a) => (long)list.Count(item => Truth.Same(item, a[0, "value"])),
        ["copy"] = (list, _) => list,
    };

    private static readonly HashSet<string> Changing = ["append", "extend", "insert", "pop", "remove", "reverse", "sort", "clear", "update", "setdefault", "popitem"];

    /// <summary>The method of that name, ready to be called; null if there is none.</summary>
    /// <exception cref="TemplateException">It would change the value.</exception>
    public static Function? Find(object? value, string name)
    {
        if (value is ListValue or DictionaryValue && Changing.Contains(name) && !(value is DictionaryValue fields && fields.ContainsKey(name)))
            throw new TemplateException($"'{name}' would change {Texts.KindOf(value)}; templates may not.");
        return value switch
        {
            string text when OfTexts.TryGetValue(name, out var method) => new(name, arguments => method(text, arguments)),
            DictionaryValue dictionary when OfDictionaries.TryGetValue(name, out var method) => new(name, arguments => method(dictionary, arguments)),
            ListValue list when OfLists.TryGetValue(name, out var method) => new(name, arguments => method(list, arguments)),
            _ => null,
        };
    }

    public static ListValue Items(Runtime runtime, DictionaryValue dictionary)
    {
        runtime.Budget.Make(dictionary.Count);
        return new(dictionary.Select(pair => new TupleValue([pair.Key, pair.Value])));
    }

    public static string Joined(Runtime runtime, string between, IEnumerable<object?> items)
    {
        var text = new StringBuilder();
        var isFirst = true;
        foreach (var item in items)
        {
            var part = runtime.Text(item);
            runtime.Budget.Make(part.Length + between.Length);
            text.Append(isFirst ? "" : between).Append(part);
            isFirst = false;
        }
        return text.ToString();
    }

    public static string Replaced(Runtime runtime, string text, string old, string with, long most)
    {
        if (most == 0)
            return text;
        var parts = old.Length > 0
            ? text.Split(old, most < 0 ? int.MaxValue : (int)Math.Min(int.MaxValue, most + 1))
            : ["", .. text.EnumerateRunes().Select(r => r.ToString()), ""];
        runtime.Budget.Make(text.Length + (long)(parts.Length - 1) * with.Length);
        return string.Join(with, parts);
    }

    public static string Capitalized(string text) => text.Length == 0 ? "" : char.ToUpperInvariant(text[0]) + text[1..].ToLowerInvariant();

    public static string Titled(string text) => string.Concat(
        text.Select((letter, i) => i == 0 || !char.IsLetter(text[i - 1]) ? char.ToUpperInvariant(letter) : char.ToLowerInvariant(letter)));

    private static TemplateException NotFound() => new("'index' did not find the value.");

    private static string Strip(string text, Arguments arguments, bool isLeft, bool isRight)
    {
        if (arguments[0, "chars"] is string letters)
            return (isLeft, isRight) switch { (true, true) => text.Trim([.. letters]), (true, _) => text.TrimStart([.. letters]), _ => text.TrimEnd([.. letters]) };
        return (isLeft, isRight) switch { (true, true) => text.Trim(), (true, _) => text.TrimStart(), _ => text.TrimEnd() };
    }

    private static ListValue Split(string text, Arguments arguments, bool fromRight)
    {
        var most = arguments.Integer(1, "maxsplit", -1);
        arguments.Runtime.Budget.Make(text.Length);
        if (arguments[0, "sep"] is not { } separator)
        {
            var words = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            return most < 0 || words.Length <= most + 1 ? new(words) : throw new TemplateException("'split' at white space takes no 'maxsplit' here.");
        }
        if (separator is not string { Length: > 0 } between)
            throw new TemplateException("'split' needs a separator that is not empty.");
        if (!fromRight || most < 0)
            return new(text.Split(between, most < 0 ? int.MaxValue : (int)Math.Min(int.MaxValue, most + 1)));
        var parts = text.Split(between);
        var rest = (int)Math.Max(1, parts.Length - most);
        return new([string.Join(between, parts[..rest]), .. parts[rest..]]);
    }

    private static object Any(Arguments arguments, Func<string, bool> holds) => arguments[0, "prefix"] switch
    {
        string part => holds(part),
        TupleValue parts => parts.OfType<string>().Any(holds),
        var other => throw new TemplateException($"'startswith' and 'endswith' need a text, not {Texts.KindOf(other)}."),
    };

    /// <summary>In code points, as templates count.</summary>
    private static object Place(string text, int at) => at < 0 ? -1L : at - (long)text.Take(at).Count(char.IsLowSurrogate);

    private static string Padded(Arguments arguments, string text, char with)
    {
        var width = arguments.Integer(0, "width");
        arguments.Runtime.Budget.Make(width);
        return text.StartsWith('-') ? "-" + text[1..].PadLeft((int)Math.Max(0, width - 1), with) : text.PadLeft((int)Math.Max(0, width), with);
    }
}
