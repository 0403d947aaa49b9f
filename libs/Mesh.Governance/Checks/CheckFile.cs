using System.Text.Json;
using Mesh.Contracts.Texts;

namespace Mesh.Governance.Checks;

/// <summary>A question with its accepted answers.</summary>
/// <param name="Accept">A right reply gives one of them. Empty if the question has parts.</param>
/// <param name="Parts">A right reply answers each of them. Null: it has none.</param>
public sealed record Check(string Question, IReadOnlyList<string> Accept, IReadOnlyList<Check>? Parts = null);

/// <summary>A file of checks that a member has added.</summary>
/// <param name="Hash">Of its <see cref="CheckFile"/> among the artifacts.</param>
/// <param name="Added">Unix time in seconds.</param>
public sealed record CheckSet(string Hash, string Name, int Questions, string Member, long Added);

/// <summary>The answer of <c>GET /governance/checks</c>, the oldest set first.</summary>
public sealed record CheckSets(IReadOnlyList<CheckSet> Sets);

/// <summary>Checks as an artifact: one JSON array. Format 27.</summary>
public static class CheckFile
{
    /// <summary>Of all sets together. Every change waits for two answers to each.</summary>
    public const int MaxQuestions = 500;

    /// <summary>In characters.</summary>
    public const int MaxQuestion = 32_000, MaxAnswer = 2000;

    public const int MaxAccepted = 32, MaxParts = 16;

    public static byte[] Write(IReadOnlyList<Check> checks) => JsonSerializer.SerializeToUtf8Bytes(checks, CheckJson.Default.IReadOnlyListCheck);

    /// <exception cref="InvalidDataException">It is no such file, or is over a limit.</exception>
    public static IReadOnlyList<Check> Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var checks = JsonSerializer.Deserialize(bytes, CheckJson.Default.IReadOnlyListCheck);
            var fault = checks is not { Count: > 0 and <= MaxQuestions } ? $"it must have 1 to {MaxQuestions} questions."
                : checks.Select(FaultOf).FirstOrDefault(one => one is not null);
            return fault is null ? checks! : throw new InvalidDataException($"The file of checks is invalid: {fault}");
        }
        catch (JsonException fault)
        {
            throw new InvalidDataException($"The file of checks is invalid: {JsonFault.Of(fault)}", fault);
        }
    }

    /// <returns>Null, or a sentence that begins in lower case.</returns>
    public static string? FaultOf(Check? check) => check switch
    {
        not { Question.Length: > 0 and <= MaxQuestion } => $"a question must have 1 to {MaxQuestion} characters.",
        { Parts: { } parts } => parts.Count is 0 or > MaxParts || parts.Any(part => part?.Parts is not null)
            ? $"a question can have 1 to {MaxParts} parts, and a part has none."
            : parts.Select(FaultOf).FirstOrDefault(one => one is not null),
        { Accept.Count: 0 or > MaxAccepted } => $"a question must have 1 to {MaxAccepted} accepted answers.",
        _ when check.Accept.Any(answer => string.IsNullOrWhiteSpace(answer) || answer.Length > MaxAnswer) =>
            $"an accepted answer must have 1 to {MaxAnswer} characters.",
        _ => null,
    };
}
