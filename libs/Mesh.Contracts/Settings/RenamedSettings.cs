using System.Text.RegularExpressions;

namespace Mesh.Contracts.Settings;

/// <summary>Settings that were released under another name. The old names keep working.</summary>
public static class RenamedSettings
{
    public static IReadOnlyList<(string Section, string Old, string New)> All { get; } =
    [
        ("Mesh:Inference", "AnchorsFolder", "PromptCacheFolder"),
        ("Mesh:Inference", "AnchorBytes", "PromptCacheBytes"),
        ("Mesh:Fieldprint", "KeepEqual", "ReferenceKeepAlive"),
        ("Mesh:Governance:Service", "CommitPatience", "CommitTimeout"),
        ("Mesh:Governance:Service", "NodePatience", "NodeTimeout"),
        ("Mesh:Governance:Service", "StorePatience", "StoreTimeout"),
        ("Mesh:Governance:Service", "CanaryLook", "CanaryPollInterval"),
        ("Mesh:SelfPrompt", "Look", "PollInterval"),
        ("Mesh:SelfPrompt", "MostTried", "MaxTrials"),
        ("Mesh:SelfPrompt", "MostAnHour", "MaxRunsPerHour"),
        ("Mesh:SelfPrompt", "MostCalls", "MaxCalls"),
        ("Mesh:SelfPrompt", "MostTokens", "MaxTokens"),
        ("Mesh:SelfPrompt", "MostSeconds", "MaxSeconds"),
        ("Mesh:Swarm", "MostAgents", "MaxLearners"),
        ("Mesh:Swarm", "MostMemories", "MaxMemories"),
        ("Mesh:Phases", "MostSteps", "MaxSteps"),
        ("Mesh:Phases", "LeastPeriod", "MinPeriod"),
        ("Mesh:Phases", "MostPeriod", "MaxPeriod"),
    ];

    /// <summary>Call it before any default is added: a value under the new name wins.</summary>
    /// <param name="valueOf">What a setting was given, or null.</param>
    /// <returns>The new name and the value of every setting that was given under its old name only.</returns>
    public static IEnumerable<(string Setting, string Value)> Resolve(Func<string, string?> valueOf)
    {
        foreach (var (section, old, name) in All)
            if (valueOf($"{section}:{name}") is null && valueOf($"{section}:{old}") is { } value)
                yield return ($"{section}:{name}", value);
    }

    /// <summary>Adds the old name to each renamed setting in a message, since the user may have typed that one.</summary>
    public static string WithOldNames(string message) => All.Aggregate(message, (text, setting) =>
        Regex.Replace(text, $@"(?<![\w:'])(?:{setting.Section.Replace(":", "(?::|__)")}(?::|__))?{setting.New}\b", $"$0 (formerly {setting.Old})"));
}
