using System.CommandLine;

namespace Mesh.Tool.Parsing;

/// <summary>Replaces <c>@FILE</c> by the arguments in that file. A text may begin with @ too, and then it stays as it is.</summary>
/// <param name="parse">Parses arguments without reading files.</param>
internal sealed class ArgumentFiles(Func<IReadOnlyList<string>, ParseResult> parse, TextWriter notes)
{
    /// <summary>No command line can hold this word.</summary>
    private const string Probe = "@\0";

    /// <returns>Null: a file cannot be read, and the reason is written.</returns>
    public IReadOnlyList<string>? Expand(IReadOnlyList<string> arguments)
    {
        var words = new List<string>();
        foreach (var (i, word) in arguments.Index())
        {
            if (word is not ['@', .. var file] || words.Contains("--") || words is ["remember", ..] || !File.Exists(file))
                words.Add(word);
            else if (TextsOf([.. words, Probe]).Contains(Probe))
                words.AddRange(InPlaceOfText(word, [.. words, .. arguments.Skip(i + 1)]));
            else if (Read(file, out var fault) is { } read)
                words.AddRange(read);
            else
            {
                notes.WriteLine(fault);
                return null;
            }
        }
        return words;
    }

    /// <summary>Beside a question, a file that begins with an option holds options. What <c>mesh launch</c> passes on is never read.</summary>
    private IReadOnlyList<string> InPlaceOfText(string word, string[] others)
    {
        if (others[0] == "launch")
            return [word];
        if (TextsOf(others).Any() && Read(word[1..], out _) is [var first, ..] read
            && parse(others).CommandResult.Command.Options.Any(option => option.Aliases.Append(option.Name).Contains(first.Split('=', ':')[0])))
            return read;
        notes.WriteLine($"'{word}' is read as text of the question, not as a file of arguments.");
        return [word];
    }

    /// <summary>The words of the question, or those for the coding tool. Either is the command's last argument.</summary>
    private IEnumerable<string> TextsOf(string[] words) =>
        words is ["run" or "chat" or "launch", ..] or ["selfprompt", "ask", ..] && parse(words) is var parsed
            ? parsed.GetResult(parsed.CommandResult.Command.Arguments[^1])?.Tokens.Select(token => token.Value) ?? []
            : [];

    /// <summary>By the parser's own rules for quotes, comments and further files.</summary>
    private static IReadOnlyList<string>? Read(string file, out string? fault)
    {
        try
        {
            return new ParserConfiguration().ResponseFileTokenReplacer!(file, out var words, out fault) ? words : null;
        }
        catch (UnauthorizedAccessException denied)
        {
            fault = denied.Message;
            return null;
        }
    }
}
