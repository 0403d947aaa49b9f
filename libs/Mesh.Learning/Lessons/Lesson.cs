using System.Text.Json.Serialization;
using Mesh.Learning.Choices;

namespace Mesh.Learning.Lessons;

/// <summary>One person's feedback on one answer. A second one of that person on that answer takes its place.</summary>
/// <param name="Answer">The completion's id.</param>
/// <param name="Person">Who gave it: the name of an API key, or <see cref="Anybody"/>.</param>
/// <param name="Reward">1: liked or right, -1: not.</param>
/// <param name="Chance">See <see cref="Decision.Chance"/>.</param>
public sealed record Lesson(string Answer, string Person, DateTimeOffset At, float Reward, Decision Decision, double Chance)
{
    /// <summary>The one person of a router without API keys.</summary>
    public const string Anybody = "";

    /// <summary>How much it says, above 0 to 1: less where it is only inferred from what somebody did.</summary>
    public float Weight { get; init; } = 1;

    /// <summary>Tells the key of <see cref="Person"/> from another of the same name. Null without a key, and before data format 21.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyFingerprint { get; init; }

    public bool Replaces(Lesson other) => Answer == other.Answer && Person == other.Person;
}
