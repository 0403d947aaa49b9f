using System.CommandLine;
using Mesh.Platform.Catalog;

namespace Mesh.Tool.Launching;

/// <summary>Tells the arguments of <c>mesh launch</c> from those of the tool.</summary>
internal static class LaunchWords
{
    public static readonly string[] ModelOptions = ["--model", "-m"];

    /// <summary>The command's own options count until the first word that is neither one of them, the tool nor a model.</summary>
    /// <returns>The command, its options, and after <c>--</c> the tool, the model or an empty word, and the rest as it was given.</returns>
    public static string[] Separate(IReadOnlyList<string> arguments, Command root)
    {
        string[] known = [.. root.Subcommands.Single(verb => verb.Name == arguments[0]).Options
            .SelectMany(option => option.Aliases.Append(option.Name))];
        var (rest, options, names) = (new Queue<string>(arguments.Skip(1)), new List<string>(), new List<string>());
        while (rest.TryPeek(out var word))
            if (known.Contains(word) && rest.Count > 1)
                options.AddRange(rest.Dequeue(), rest.Dequeue());
            else if (known.Contains(word.Split('=')[0]) || (names.Count < 2 && word is "--help" or "-h" or "-?"))
                options.Add(rest.Dequeue());
            else if (names.Count == 0 || (names.Count == 1 && !word.StartsWith('-') && !HasModel()))
                names.Add(rest.Dequeue());
            else
                break;
        while (names.Count < 2)
            names.Add("");
        return [arguments[0], .. options, "--", .. names, .. rest];

        bool HasModel() => options.Any(option => ModelOptions.Contains(option.Split('=')[0]));
    }

    /// <summary>Whether the word in the model's place is a subcommand, a prompt or a folder, unless the mesh has such a model.</summary>
    public static bool MayBeForTool(string word, CodingTool tool) => tool.HasCommand(word) || Directory.Exists(word)
        || (word.Any(char.IsWhiteSpace) && !ModelFiles.IsGguf(word) && !ModelName.IsOfStore(word));
}
