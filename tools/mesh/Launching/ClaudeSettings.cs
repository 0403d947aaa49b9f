using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Mesh.Tool.Launching;

/// <summary>Claude Code's option <c>--settings</c>. It reads only the last one, so the user's and ours must become one.</summary>
internal static partial class ClaudeSettings
{
    private const string Option = "--settings";

    /// <param name="variables">The user's own <c>--settings</c> override them.</param>
    /// <param name="at">Where the option goes.</param>
    public static string[] AddTo(string[] arguments, int at, Dictionary<string, string> variables)
    {
        var (given, others) = ToolOptions.Take(arguments, Option);
        var file = given is null || given.TrimStart().StartsWith('{') ? null : given;
        if (Read(given, file) is not { } settings)
            return arguments; // Claude Code says what is wrong with them
        var environment = JsonSections.Of(settings, "env");
        foreach (var (name, value) in variables)
            environment[name] ??= value;
        // In auto mode, the model decides which of its own commands need no approval. A small one cannot be trusted with that.
        var permissions = JsonSections.Of(settings, "permissions");
        if ((ToolOptions.Take(arguments, "--permission-mode").Value ?? $"{permissions["defaultMode"]}") != "auto"
            && !arguments.TakeWhile(word => word != "--").Contains("--enable-auto-mode"))
            permissions["disableAutoMode"] = "disable";
        return [.. others[..at], Option, file is null ? settings.ToJsonString() : CopyOf(settings, file), .. others[at..]];
    }

    private static JsonObject? Read(string? given, string? file)
    {
        try
        {
            return JsonSections.Parse(file is null ? given : File.ReadAllText(file));
        }
        catch (Exception fault) when (fault is JsonException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>A file may hold secrets, and other users can read a process's arguments. Only its owner can read a temporary file.</summary>
    private static string CopyOf(JsonObject settings, string file)
    {
        // A rule's path with one slash starts at the folder of its file. Two slashes begin an absolute one, and C: is /c there.
        var folder = Path.GetDirectoryName(Path.GetFullPath(file))!;
        if (OperatingSystem.IsWindows())
            folder = (folder is [var drive, ':', .. var rest] ? $"/{char.ToLowerInvariant(drive)}{rest}" : folder).Replace('\\', '/');
        foreach (var rules in JsonSections.Of(settings, "permissions").Select(list => list.Value).OfType<JsonArray>())
            for (var i = 0; i < rules.Count; i++)
                if (RuleFromFolder.Match($"{rules[i]}") is { Success: true } rule)
                    rules[i] = $"{rule.Value}/{folder.TrimEnd('/')}{$"{rules[i]}"[rule.Length..]}";
        var copy = Path.GetTempFileName();
        File.WriteAllText(copy, settings.ToJsonString());
        return copy;
    }

    [GeneratedRegex(@"^(?:Read|Edit|Write)\((?=/(?!/))")]
    private static partial Regex RuleFromFolder { get; }
}
