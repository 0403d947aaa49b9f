using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace SelfPrompt.Agent.Asking;

/// <summary>Others choose the names of models, machines and keys, so a model sees only handles such as <c>model-A</c>.</summary>
internal sealed partial class Handles
{
    private const int MaxText = 2000, MinCutName = 32;
    private readonly Dictionary<string, Named> _names = [];
    private readonly Dictionary<Named, string> _handles = [];

    /// <summary>On one line, without control characters or invisible ones.</summary>
    public static string Printable(string text) => string.Concat(text.EnumerateRunes().Select(rune => Rune.GetUnicodeCategory(rune) switch
    {
        UnicodeCategory.Control or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator => " ",
        UnicodeCategory.Format => "",
        _ => rune.ToString(),
    })).Trim();

    /// <param name="names">Of one thing. People see the first.</param>
    public void Add(string kind, params string?[] names)
    {
        var given = names.OfType<string>().Select(Printable).ToList();
        foreach (var name in given)
            _names.TryAdd(name, new(kind, NameOf(kind, given[0])));
    }

    public string Of(string kind, string name)
    {
        Add(kind, name);
        return HandleOf(new(kind, NameOf(kind, Printable(name))));
    }

    public bool IsUsed(string name) => _names.TryGetValue(Printable(name), out var named) && _handles.ContainsKey(named);

    /// <summary>For a text that code wrote. What it quotes is a name too, even if it is not known here.</summary>
    public string Hide(string text)
    {
        LearnCutNames(Printable(text));
        return Quoted().Replace(Replace(text, StringComparison.Ordinal),
            quote => Find(quote.Groups[1].Value) is null ? Of("name", Reveal(quote.Groups[1].Value)) : quote.Groups[1].Value);
    }

    public string HideInQuestion(string text) =>
        RequestId().Replace(Replace(text, StringComparison.OrdinalIgnoreCase), id => Of("request", id.Value));

    public string Reveal(string text) => Handle().Replace(text, handle => Find(handle.Value)?.Name ?? handle.Value);

    /// <summary>The first handle that stands for nothing.</summary>
    public string? Unknown(string text) => Handle().Matches(text).Select(match => match.Value)
        .FirstOrDefault(handle => char.IsUpper(handle[^1]) && !handle.Contains(' ') && Find(handle) is null);

    /// <summary>A text has only the start of a long name, and that may have quotation marks of its own.</summary>
    private void LearnCutNames(string text)
    {
        foreach (var (name, named) in _names.Where(pair => pair.Key.Length > MinCutName).ToList())
            for (var at = 0; (at = text.IndexOf(name[..MinCutName], at, StringComparison.Ordinal)) >= 0; at++)
                if (text.AsSpan(at).CommonPrefixLength(name) is var length && text.AsSpan(at + length - 1) is ['\'', ..] or [_, '\'', ..])
                    _names.TryAdd(name[..length], named);
    }

    private string NameOf(string kind, string alias) => _names.TryGetValue(alias, out var named) && named.Kind == kind ? named.Name : alias;

    private Named? Find(string handle) =>
        _handles.FirstOrDefault(pair => pair.Value.Equals(Separator().Replace(handle, "-"), StringComparison.OrdinalIgnoreCase)).Key;

    /// <summary>Letters, since a digit would be a number.</summary>
    private string HandleOf(Named named)
    {
        if (_handles.TryGetValue(named, out var known))
            return known;
        var letters = "";
        for (var number = _handles.Keys.Count(other => other.Kind == named.Kind); number >= 0; number = number / 26 - 1)
            letters = (char)('A' + number % 26) + letters;
        return _handles[named] = $"{named.Kind}-{letters}";
    }

    /// <summary>In one pass, the longest name first. The default ensemble's name is also the command's, and stays.</summary>
    private string Replace(string raw, StringComparison comparison)
    {
        var (text, hidden) = (Printable(raw), new StringBuilder());
        var names = _names.Keys.Where(name => name is not ("" or "mesh") && text.Contains(name, comparison))
            .OrderByDescending(name => name.Length).ToList();
        for (var at = 0; at < text.Length && hidden.Length < MaxText;)
        {
            var name = IsInWord(at) ? null : names.Find(one => text.AsSpan(at).StartsWith(one, comparison) && !IsInWord(at + one.Length));
            hidden.Append(name is null ? text[at].ToString() : HandleOf(_names[name]));
            at += name?.Length ?? 1;
        }
        return hidden.ToString();

        bool IsInWord(int at) => at > 0 && at < text.Length && char.IsAsciiLetterOrDigit(text[at - 1]) && char.IsAsciiLetterOrDigit(text[at]);
    }

    [GeneratedRegex(@"\b(?i:model|machine|key|request|proposal|name)(?:[\p{Pd}_][A-Za-z]{1,2}| [A-HJ-Z])\b", RegexOptions.None, 1000)]
    private static partial Regex Handle();

    [GeneratedRegex(@"[\p{Pd}_ ]", RegexOptions.None, 1000)]
    private static partial Regex Separator();

    [GeneratedRegex(@"(?<!\w)'(.+?)'(?!\w)", RegexOptions.None, 1000)]
    private static partial Regex Quoted();

    [GeneratedRegex(@"\b(?=[\w-]*[0-9])(?=[\w-]*[a-z])[A-Za-z0-9_-]{16,}", RegexOptions.None, 1000)]
    private static partial Regex RequestId();

    private sealed record Named(string Kind, string Name);
}
