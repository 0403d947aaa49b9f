namespace Architecture.Tests.Settings;

/// <summary>A row of docs/reference/settings.md.</summary>
/// <param name="Name">As an environment variable.</param>
/// <param name="Default">Markdown; empty where there is none, or where the text gives it.</param>
/// <param name="Type">In C#, for a property of an option class.</param>
internal sealed record Setting(string Name, string Default, string Text, string? Type = null);
