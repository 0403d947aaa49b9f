namespace Mesh.Contracts.Settings;

/// <summary>Settings that have had another name. An old name stops the start, since its value would be ignored in silence.</summary>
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

    /// <param name="valueOf">What a setting was given, or null.</param>
    /// <exception cref="SettingException">An old name is given. The message has a line for each, with the new name.</exception>
    public static void Refuse(Func<string, string?> valueOf)
    {
        string[] lines = [.. All.Where(setting => valueOf($"{setting.Section}:{setting.Old}") is not null)
            .Select(setting => $"{setting.Section}:{setting.Old} is now called {setting.Section}:{setting.New}. Use that name.".Replace(":", "__"))];
        if (lines.Length > 0)
            throw new SettingException(string.Join('\n', lines));
    }
}
