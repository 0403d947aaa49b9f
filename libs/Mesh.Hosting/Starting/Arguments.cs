using System.Text.RegularExpressions;
using Mesh.Platform.Keys;

namespace Mesh.Hosting.Starting;

/// <summary>The command line of a host. A mistyped word must not start another mesh than the one that was meant.</summary>
public static partial class Arguments
{
    private const string Section = "Mesh:", ToHelp = "Run with --help for usage.";

    /// <summary>The settings belong to four services. The manual's page is generated from them, and is the one list of all.</summary>
    private static readonly Lazy<List<string>> Known = new(() =>
    {
        using var page = new StreamReader(typeof(Arguments).Assembly.GetManifestResourceStream("settings.md")!);
        var (names, prefix) = (new List<string>(), "");
        while (page.ReadLine() is { } line)
            foreach (var name in Quoted().Matches(NamesIn(line)).Select(match => match.Groups[1].Value))
                if (name.EndsWith("__", StringComparison.Ordinal))
                    prefix = name;
                else
                    names.Add((name.StartsWith("Mesh__", StringComparison.Ordinal) ? name : prefix + name).Replace("__", ":", StringComparison.Ordinal));
        return names;
    });

    /// <returns>Each as <c>--Name=value</c>.</returns>
    /// <exception cref="StartException">A word is not understood.</exception>
    public static string[] Read(string[] words)
    {
        try
        {
            return [.. StartArguments.Read(words).Select(setting => setting.Value is null ? "--Mesh:Verbose=true" : $"--{Checked(setting.Name)}={setting.Value}")];
        }
        catch (WrongWordException fault)
        {
            throw new StartException(
                Secrets.AreIn(fault.Word) ? "Unexpected key or token. To join a mesh, run `mesh join TOKEN`."
                : fault.HasNoValue ? fault.Message
                : fault.Word.StartsWith('-') ? $"Unknown option '{fault.Word}'. {Hint(fault.Word.TrimStart('-'))}"
                : $"'{fault.Word}' is no file, folder or setting. Name a model as FILE.gguf, hf:OWNER/REPO, preset:NAME or ollama:NAME. `mesh run` suggests some.");
        }
    }

    /// <summary>A section's prefix, a line of old names, or a setting without its description.</summary>
    private static string NamesIn(string line) => line.Split(": ", 2) switch
    {
        ["Prefix", var prefix] => prefix,
        [['-', ' ', '`', ..] name, _] => name.EndsWith("__`", StringComparison.Ordinal) ? line : name,
        _ => "",
    };

    private static string Checked(string name) => !name.StartsWith(Section, StringComparison.OrdinalIgnoreCase)
        || Known.Value.Exists(known => $"{name}:".StartsWith($"{known}:", StringComparison.OrdinalIgnoreCase))
            ? name
            : throw new StartException($"Unknown setting '{name}'. {Hint(name.Split(':')[^1])}");

    private static string Hint(string word)
    {
        var wanted = word.Replace("-", "", StringComparison.Ordinal);
        // The page has the common settings first.
        var near = Known.Value.Find(known => wanted.Length > 2 && known.Split(':')[^1].StartsWith(wanted, StringComparison.OrdinalIgnoreCase));
        return near is null ? ToHelp : $"Did you mean --{near}=VALUE?";
    }

    [GeneratedRegex(@"`(\w+)[`=]")]
    private static partial Regex Quoted();
}
