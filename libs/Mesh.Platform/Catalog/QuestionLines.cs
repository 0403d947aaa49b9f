using System.Text.RegularExpressions;
using Microsoft.VisualBasic.FileIO;

namespace Mesh.Platform.Catalog;

/// <summary>A list of questions as people write it, or copy it from a chat or a spreadsheet: with comments, in Markdown, or as a table.</summary>
internal static partial class QuestionLines
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture;
    private static readonly string[] Delimiters = ["\t", ";", ",", "|"];

    /// <summary>Without comments, headings, fences and rules, and without the sentence that introduces the list.</summary>
    public static string[] Content(string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        // What stands around a single fenced block only talks about it.
        if (lines.Index().Where(line => Fence().IsMatch(line.Item)).Select(line => line.Index).ToArray() is [var opening, var closing] && closing - opening > 2)
            lines = lines[opening..closing];
        lines = [.. lines.Where(line => !Fence().IsMatch(line) && !Remark().IsMatch(line))];
        return lines is [[.., ':'], _, ..] ? lines[1..] : lines;
    }

    /// <param name="lines">Of <see cref="Content"/>.</param>
    /// <param name="isTable">The file's name says so.</param>
    /// <exception cref="InvalidDataException">The message completes a sentence about the file.</exception>
    public static string[] Questions(string[] lines, bool isTable)
    {
        if (lines.Length == 0)
            return lines;
        foreach (var delimiter in Delimiters.Where(delimiter => lines[0].Contains(delimiter, StringComparison.Ordinal)))
            if (Array.FindIndex(lines[0].Split(delimiter), name => Heading().IsMatch(name.Trim('"', ' ', '*'))) is >= 0 and var column)
                return Column(lines, delimiter, column);
        if (isTable && Array.Exists(Delimiters, delimiter => Array.TrueForAll(lines, line => Quoted().Replace(line, "").Contains(delimiter, StringComparison.Ordinal))))
            throw new InvalidDataException("has several columns, but none is named 'question' in its first line.");
        // The heading of a table may be in any language.
        if (Heading().IsMatch(lines[0].Trim('"')) || (isTable && lines[0].Trim('"').All(char.IsLetter) && lines.Skip(1).All(line => line.Contains(' ', StringComparison.Ordinal))))
            lines = lines[1..];
        if (lines.Count(Item().IsMatch) > lines.Length / 2)
            lines = [.. lines.Where(line => Item().IsMatch(line) || line.EndsWith('?')).Select(line => Item().Replace(line, ""))];
        return [.. lines.Select(line => Quoted().Match(line).Length == line.Length ? line[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal) : line)];
    }

    private static string[] Column(string[] lines, string delimiter, int column)
    {
        using var parser = new TextFieldParser(new StringReader(string.Join('\n', lines))) { Delimiters = [delimiter], HasFieldsEnclosedInQuotes = delimiter != "|" };
        var rows = new List<string[]>();
        try
        {
            while (parser.ReadFields() is { } row)
                rows.Add(row);
        }
        catch (MalformedLineException)
        {
            throw new InvalidDataException($"has a quotation mark that does not end its field (row {rows.Count + 1}).");
        }
        // More fields than headings mean that a question was cut at its comma.
        return rows.FindIndex(row => row.Length > rows[0].Length || row.Length <= column) is >= 0 and var wrong
            ? throw new InvalidDataException($"has {rows[wrong].Length} fields in row {wrong + 1}, but {rows[0].Length} in its first. Put a question with '{delimiter}' in quotes.")
            : [.. rows.Skip(1).Select(row => row[column]).Where(question => question.Length > 0)];
    }

    [GeneratedRegex("^(```|~~~)[\\w-]*$", Options)]
    private static partial Regex Fence();

    /// <summary>A question may begin with <c>#include</c> too. <c>sep=</c> is Excel's line, and dashes are a rule or lie below the head of a table.</summary>
    [GeneratedRegex(@"^((#+|//)(\s|$)|(#|//).*[^?]$|<!--.*-->$|sep=.$|[-=*_|: ]{3,}$)", Options)]
    private static partial Regex Remark();

    [GeneratedRegex("^(questions?|prompts?|query|queries|examples?|text|q)$", Options)]
    private static partial Regex Heading();

    [GeneratedRegex(@"^([-*+•]|\d{1,2}[.)])\s+", Options)]
    private static partial Regex Item();

    [GeneratedRegex("\"([^\"]|\"\")*\"", Options)]
    private static partial Regex Quoted();
}
