using System.Text.RegularExpressions;
using DocumentFormat.OpenXml;
using DocumentFormat.OpenXml.Packaging;
using DocumentFormat.OpenXml.Wordprocessing;

namespace Mesh.Documents.Extraction.Formats;

/// <summary>What a Word file keeps apart from its text: which paragraphs are headings, and the numbers of lists and clauses.</summary>
internal sealed partial class WordStyles(MainDocumentPart main)
{
    private const int Levels = 9, MaxInheritance = 20;

    private readonly ILookup<string?, Style> _styles =
        (main.StyleDefinitionsPart?.Styles?.Elements<Style>() ?? []).ToLookup(style => style.StyleId?.Value);
    private readonly ILookup<int?, NumberingInstance> _lists =
        (main.NumberingDefinitionsPart?.Numbering?.Elements<NumberingInstance>() ?? []).ToLookup(list => list.NumberID?.Value);
    private readonly ILookup<int?, AbstractNum> _definitions =
        (main.NumberingDefinitionsPart?.Numbering?.Elements<AbstractNum>() ?? []).ToLookup(definition => definition.AbstractNumberId?.Value);
    private readonly Dictionary<AbstractNum, int?[]> _counters = [];
    private readonly HashSet<(NumberingInstance, int)> _begun = [];

    /// <summary>From 0; 9 or null is body text. Word translates the ids of its styles, but stores their names in English.</summary>
    public int? OutlineLevelOf(Paragraph paragraph) => Inherited<OutlineLevel>(paragraph).FirstOrDefault()?.Val?.Value
        ?? StylesOf(paragraph).FirstOrDefault()?.StyleName?.Val?.Value?.ToLowerInvariant() switch
        {
            "title" => 0,
            [.. "heading ", >= '1' and <= '9' and var digit] => digit - '1',
            _ => null,
        };

    /// <summary>Counts the paragraph, and gives its bullet or number as Word shows it.</summary>
    public string NextMarker(Paragraph paragraph)
    {
        var numbering = Inherited<NumberingProperties>(paragraph).ToList();
        var level = numbering.Select(one => one.NumberingLevelReference?.Val?.Value).FirstOrDefault(value => value is not null) ?? 0;
        if (_lists[numbering.Find(one => one.NumberingId is not null)?.NumberingId!.Val?.Value].FirstOrDefault() is not { } list
            || _definitions[list.AbstractNumId?.Val?.Value].FirstOrDefault() is not { } definition || level is < 0 or >= Levels)
            return "";
        var counters = _counters[definition] = _counters.GetValueOrDefault(definition) ?? new int?[Levels];
        var restart = _begun.Add((list, level)) ? OverrideOf(level)?.StartOverrideNumberingValue?.Val?.Value : null;
        counters[level] = restart ?? counters[level] + 1 ?? StartOf(level);
        Array.Clear(counters, level + 1, Levels - level - 1);
        var marker = FormatOf(level) == "bullet" ? "-" : Placeholder().Replace(LevelOf(level)?.LevelText?.Val?.Value ?? "", found =>
            found.Value[1] - '1' is var index ? Spell(counters[index] ?? StartOf(index), FormatOf(index)) : "");
        return marker == "" ? "" : $"{new string(' ', 2 * level)}{marker} ";

        LevelOverride? OverrideOf(int index) => list.Elements<LevelOverride>().FirstOrDefault(one => one.LevelIndex?.Value == index);
        Level? LevelOf(int index) => OverrideOf(index)?.Level ?? definition.Elements<Level>().FirstOrDefault(one => one.LevelIndex?.Value == index);
        int StartOf(int index) => LevelOf(index)?.StartNumberingValue?.Val?.Value ?? 1;
        string? FormatOf(int index) => LevelOf(index)?.NumberingFormat?.Val?.InnerText;
    }

    private static string Spell(int number, string? format) => (format, number) switch
    {
        ("none", _) => "",
        ("lowerLetter" or "lowerRoman", _) => Spell(number, format.Replace("lower", "upper")).ToLowerInvariant(),
        ("upperLetter", > 0 and <= 26) => $"{(char)('A' + number - 1)}",
        ("upperRoman", > 0 and < 40) => new string('X', number / 10) + ",I,II,III,IV,V,VI,VII,VIII,IX".Split(',')[number % 10],
        _ => $"{number}",
    };

    private IEnumerable<T> Inherited<T>(Paragraph paragraph) where T : OpenXmlElement =>
        StylesOf(paragraph).Select(style => style.StyleParagraphProperties?.GetFirstChild<T>())
            .Prepend(paragraph.ParagraphProperties?.GetFirstChild<T>()).OfType<T>();

    private IEnumerable<Style> StylesOf(Paragraph paragraph)
    {
        var id = paragraph.ParagraphProperties?.ParagraphStyleId?.Val?.Value;
        for (var i = 0; i < MaxInheritance && id is not null && _styles[id].FirstOrDefault() is { } style; i++, id = style.BasedOn?.Val?.Value)
            yield return style;
    }

    [GeneratedRegex("%[1-9]")]
    private static partial Regex Placeholder();
}
