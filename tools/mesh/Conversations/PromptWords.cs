using System.CommandLine;
using Mesh.Contracts.Texts;
using Mesh.Tool.Chat;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Conversations;

/// <summary>Tells the options of <c>mesh run</c> and <c>mesh chat</c> from the prompt, which may begin with any character.</summary>
internal static class PromptWords
{
    public const string Think = "--think";

    /// <summary>Their values may have spaces. After another option, a space shows a sentence, as in "--seed=1 does what?".</summary>
    private static readonly string[] TextOptions = ["--system", "--image", "--data", "--docs"];

    /// <returns>The command, its options (also mistyped ones), and after <c>--</c> the model and the prompt.</returns>
    public static string[] Separate(IReadOnlyList<string> arguments, Command root, TextWriter notes)
    {
        var known = root.Subcommands.Single(verb => verb.Name == arguments[0]).Options
            .SelectMany(option => option.Aliases.Append(option.Name), (option, name) => (name, option)).ToDictionary();
        var (rest, options, text) = (new Queue<string>(arguments.Skip(1)), new List<string>(), new List<string>());
        while (rest.TryDequeue(out var word) && word != "--")
            if (word == Think)
            {
                options.Add($"{Think}=true");
                if (rest.TryPeek(out var next) && Thinking.Parse(next) is not null)
                    notes.WriteLine($"'{next}' is not read as the value of {Think}. For that, write {Think}={next}.");
            }
            else if (known.GetValueOrDefault(word)?.Arity.MaximumNumberOfValues > 0 && rest.TryPeek(out var value) && value != "--")
                // Joined, or the parser would look for an option at the start of a sentence.
                options.AddRange(value.Any(char.IsWhiteSpace) ? [$"{word}={rest.Dequeue()}"] : [word, rest.Dequeue()]);
            else if (IsOption(word, known) || (text.Count == 0 && word is "/?" or "/h"))
                options.Add(word);
            else
                text.Add(word);
        return [arguments[0], .. options, "--", .. text, .. rest];
    }

    private static bool IsOption(string word, Dictionary<string, Option> known)
    {
        var name = word.Split(['=', ':'], 2)[0];
        if (word is "-h" or "-?" || (known.ContainsKey($"-{name}") && !word.Any(char.IsWhiteSpace)))
            return true;
        if (name is not ['-', '-', var first, ..] || !char.IsLetter(first) || !name.All(c => char.IsLetterOrDigit(c) || c is '-' or '_'))
            return false;
        return !word.Any(char.IsWhiteSpace) || (word[name.Length..] is not [':', ' ', ..] && Spelling.Nearest(TextOptions, name) is not null);
    }
}
