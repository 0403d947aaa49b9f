using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Mesh.Contracts.Texts;
using Mesh.Platform.Keys;
using Mesh.Tool.Client;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Parsing;

/// <summary>What is wrong with a command line, a line for each fault: a page of help would hide it.</summary>
internal static partial class WrongArguments
{
    private const string NoCommand = "Required command was not provided.";

    /// <returns>False when nothing is wrong but that no command is named: then help is what people need.</returns>
    public static bool Report(ParseResult parsed, TextWriter error)
    {
        var faults = parsed.UnmatchedTokens is [var first, ..] ? [Unknown(parsed.CommandResult.Command, first)]
            : parsed.Errors.Select(e => e.Message).Where(m => m != NoCommand).Select(InWords).Distinct().ToArray();
        foreach (var fault in faults)
            error.WriteLine(Plain.Of(fault));
        if (faults.Length > 0)
            error.WriteLine($"Run `{PathOf(parsed.CommandResult)} --help` for usage.");
        return faults.Length > 0;
    }

    /// <summary>Refuses a key where something else belongs, before anything is sent. The caller's own key is an option that may hold one.</summary>
    public static void RefuseSecrets(Command command) => command.Validators.Add(result =>
    {
        foreach (var given in result.Children.Where(c => c is not OptionResult { Option.Name: MeshOptions.ApiKeyName } && c.Tokens.Any(t => Secrets.AreIn(t.Value))))
            result.AddError($"{(given is OptionResult option ? option.Option.Name : $"<{((ArgumentResult)given).Argument.Name}>")} "
                + "contains an API key or a private key. Nothing was sent. Use the key's name, as `mesh api-keys list` shows it.");
    });

    public static string Unknown(Command command, string token)
    {
        var isOption = token.StartsWith('-');
        if (!isOption && command.Subcommands.Count == 0)
            return $"Unexpected argument '{(Secrets.AreIn(token) ? "..." : token)}'.";
        var known = isOption ? command.Options.SelectMany(o => o.Aliases.Append(o.Name)).Where(n => n.StartsWith("--", StringComparison.Ordinal)) : command.Subcommands.Select(c => c.Name);
        var hint = Spelling.Nearest(known, token) is { } name ? $" Did you mean {name}?" : "";
        return $"Unknown {(isOption ? "option" : "command")} '{token}'.{hint}";
    }

    /// <summary>The library's message without its names of types.</summary>
    private static string InWords(string message)
    {
        if (NoValue().Match(message) is { Success: true } wrong)
            return $"{wrong.Groups["of"].Value}: '{wrong.Groups["value"].Value}' is not {Expected.Of(wrong.Groups["type"].Value)}.";
        return Lines().Replace(message, " ");
    }

    private static string PathOf(CommandResult command) => command.Parent is CommandResult parent ? $"{PathOf(parent)} {command.Command.Name}" : "mesh";

    [GeneratedRegex(@"^Cannot parse argument '(?<value>.*)' for (option|command) '(?<of>.*?)' as expected type '(?<type>.*?)'\.", RegexOptions.Singleline)]
    private static partial Regex NoValue();

    [GeneratedRegex(@"\s*\n\s*")]
    private static partial Regex Lines();
}
