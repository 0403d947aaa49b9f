using System.Text.RegularExpressions;

namespace Mesh.Hosting.Terminal;

/// <summary>Picks from the services' output what a quiet terminal shows: each warning or error once, in one line. For one thread at a time.</summary>
/// <param name="elsewhere">Where the others are, as in "More like this are only in the dashboard".</param>
public sealed partial class Warnings(string elsewhere, TimeProvider time)
{
    /// <summary>Different messages of one event, such as one for each expert or request. All four nodes must be able to print their key for a genesis.</summary>
    private const int MaxOfEvent = 5;

    /// <summary>After this a warning is news again.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    /// <summary>Several nodes log these, for each expert. <see cref="MeshNews"/> and <see cref="ExpertNews"/> say them once.</summary>
    private static readonly string[] Reported =
    [
        "GovernedNode.LogHalted", "GovernedNode.LogResumed", "GovernedNode.LogStartsHalted", "GovernedNode.LogLease", "HaltOffice.LogHalted",
        "ReplicaTable.LogRefused", "ReplicaTable.LogLost", "ModelRunner.LogRefused", "HubModels.LogWaiting",
    ];

    /// <summary>Each expert logs these under its own name. <see cref="DeviceNews"/> says their reason once.</summary>
    private static readonly string[] ReportedOfExperts = [".LogCpu", ".LogFewer"];

    private readonly Dictionary<string, (long Since, HashSet<string> Messages)> _shown = [];

    /// <summary>The line as the service wrote it, but for the event's name, which is meant for this class.</summary>
    public static string WithoutEvent(string line) => Entry().Match(line) is { Success: true } entry ? line[..entry.Groups["tag"].Index] : line;

    /// <param name="isError">It came on standard error, as the last words of a process do.</param>
    /// <returns>Null if it is not shown.</returns>
    public string? Pick(string resource, string line, bool isError)
    {
        if (Entry().Match(line) is { Success: true } entry)
        {
            var (name, message) = (entry.Groups["event"].Value, StackTrace().Replace(entry.Groups["message"].Value, ""));
            // Where llama.cpp fails, the caller reports it too, with the same reason.
            if (Reported.Contains(name) || Array.Exists(ReportedOfExperts, end => name.EndsWith(end, StringComparison.Ordinal))
                || message.StartsWith("llama.cpp: ", StringComparison.Ordinal))
                return null;
            return Once(name, entry.Groups["level"].Value == "warn" ? "warning" : "error", resource, message);
        }
        // The Vulkan backend prints its failures past llama.cpp's log.
        return isError && line.Length > 0 && !char.IsWhiteSpace(line[0]) && !line.StartsWith("ggml_vulkan: ", StringComparison.Ordinal)
            ? Once(resource, "error", resource, line)
            : null;
    }

    private string? Once(string name, string level, string resource, string message)
    {
        if (!_shown.TryGetValue(name, out var shown) || time.GetElapsedTime(shown.Since) > Memory)
            _shown[name] = shown = (time.GetTimestamp(), []);
        if (shown.Messages.Count == MaxOfEvent || !shown.Messages.Add(message))
            return null;
        return $"{level}: {resource}: {message}{(shown.Messages.Count == MaxOfEvent ? $" (More like this are only {elsewhere}.)" : "")}";
    }

    [GeneratedRegex(@"^\S+ (?<level>warn|fail|crit): (?<message>.*)(?<tag> \[(?<event>[^\s\[\]]+)\])$")]
    private static partial Regex Entry();

    [GeneratedRegex(" {3,}at .*")]
    private static partial Regex StackTrace();
}
