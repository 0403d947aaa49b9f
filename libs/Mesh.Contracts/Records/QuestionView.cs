using System.Text.Json.Serialization;
using static System.FormattableString;

namespace Mesh.Contracts.Records;

/// <summary><c>POST /selfprompt/questions</c>.</summary>
/// <param name="LocalTime">The asker's. Only its offset counts, since records have the mesh's clock. Null: the agent's.</param>
public sealed record QuestionRequest(string Question, DateTimeOffset? LocalTime = null)
{
    public const string Rule = "A question must have 1 to 1000 characters.";

    public static bool IsValid(string? question) => !string.IsNullOrWhiteSpace(question) && question.Length <= 1000;
}

/// <summary>A run that the agent started while it answered.</summary>
public sealed record FollowUp(string Run, string Kind);

/// <summary>How far the agent is with a question. Its texts have no control characters but line breaks.</summary>
/// <param name="Steps">What it has done so far, for people.</param>
public sealed record QuestionView(string Id, bool IsOver, IReadOnlyList<string> Steps, IReadOnlyList<FollowUp> Tasks)
{
    /// <summary>A model's words. Each of its numbers was in the result of a tool.</summary>
    public string? Answer { get; init; }

    /// <summary>The one that wrote <see cref="Answer"/>.</summary>
    public string? Model { get; init; }

    /// <summary>Why no model answered.</summary>
    public string? Notice { get; init; }

    /// <summary>What code has found in the period that the model looked at, or else in the last 24 hours.</summary>
    public WaitReport? Findings { get; init; }

    /// <summary>Why there are no findings either, such as a halt.</summary>
    public string? Error { get; init; }

    /// <param name="offset">Of the reader's time zone.</param>
    public string ToText(TimeSpan offset)
    {
        List<string> lines = [Error ?? Notice ?? $"{Answer}\n(Written by {Model}.)"];
        if (Findings is { } found)
        {
            lines.Add($"\nMeasured from {Local(found.Since)} to {Local(found.Until)}:");
            lines.AddRange(found.Causes
                .Select((cause, i) => Invariant($"{i + 1}. {cause.LostSeconds:0.#} s lost: {cause.Text}\n   {cause.Cure.Lead}: {cause.Cure.Text}"))
                .Concat(found.Troubles.Select(trouble => $"! {trouble.Text}\n   {trouble.Advice}"))
                .DefaultIfEmpty(found.Requests == 0 ? "There were no requests." : "No cause of waiting was found."));
        }
        lines.AddRange(Tasks.Select(task => $"\nStarted the task {task.Kind}: mesh selfprompt status {task.Run}"));
        return string.Join('\n', lines);

        string Local(DateTimeOffset time) => Invariant($"{time.ToOffset(offset):yyyy-MM-dd HH:mm}");
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(QuestionRequest)), JsonSerializable(typeof(QuestionView))]
public sealed partial class QuestionJson : JsonSerializerContext;
