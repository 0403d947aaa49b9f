namespace SelfPrompt.Agent.Findings;

/// <param name="Effect">Null: nothing was promised in numbers, or nothing could be measured.</param>
public sealed record Measurement(Estimate? Effect, bool IsKept, string Reason);
