namespace Mesh.Tool.Chat;

/// <summary>Whether the model reasons before it answers.</summary>
/// <param name="Effort">Null leaves it to the model.</param>
internal sealed record Thinking(bool IsOn, string? Effort = null)
{
    public const string Values = "true, false, low, medium or high";

    /// <returns>Null for an unknown word.</returns>
    public static Thinking? Parse(string word) => word.ToLowerInvariant() switch
    {
        "true" or "on" => new(true),
        "false" or "off" => new(false),
        ("low" or "medium" or "high") and var effort => new(true, effort),
        _ => null,
    };
}
