using System.Text;
using System.Text.RegularExpressions;
using Mesh.Accounts.Usage.Storage;

namespace Mesh.Accounts.Usage;

/// <summary>Usage as CSV of RFC 4180.</summary>
public static partial class UsageCsv
{
    public static string Of(IEnumerable<UsageRow> rows)
    {
        var csv = new StringBuilder("day,key,model,requests,prompt_tokens,completion_tokens,user\r\n");
        foreach (var row in rows)
            csv.Append($"{row.Day:O},{Cell(row.Key ?? "")},{Cell(row.Model)},{row.Requests},{row.PromptTokens},{row.CompletionTokens},{Cell(row.User)}\r\n");
        return csv.ToString();
    }

    /// <summary>Quotes do not stop a spreadsheet from running or converting a cell. An apostrophe before it does, as OWASP advises.</summary>
    public static string Cell(string name)
    {
        var text = name.Length == 0 || (char.IsLetter(name[0]) && !DateOrTruth().IsMatch(name)) ? name : $"'{name}";
        return text.AsSpan().ContainsAny("\",;\t\r\n") ? $"\"{text.Replace("\"", "\"\"")}\"" : text;
    }

    /// <summary>What a spreadsheet converts although it begins with a letter, such as <c>sept2</c>.</summary>
    [GeneratedRegex(
        @"^(true|false|(jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|(nov|dec)(ember)?)"
        + @"[-./, ]*[0-9][-./,: 0-9]*)\s*$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex DateOrTruth();
}
