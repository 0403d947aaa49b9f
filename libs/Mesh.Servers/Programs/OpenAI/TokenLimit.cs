using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <summary>Reads a server's refusal of <c>max_tokens</c>. Behind a proxy, only its words tell the reason.</summary>
internal static partial class TokenLimit
{
    /// <summary>True also if the prompt alone is too long, since many servers use the same words for both.</summary>
    public static bool MayBeTooHigh(ApiException refusal) =>
        refusal.Code == Faults.TooLong || (IsNamedIn(refusal) && Excess().IsMatch(refusal.Message));

    public static bool IsNamedIn(ApiException refusal) => Field().IsMatch($"{refusal.Parameter} {refusal.Message}");

    /// <summary>The limit that fits, if the refusal is SGLang's. Some of its versions keep one token free.</summary>
    public static int? RoomOf(ApiException refusal) => Counts().Match(refusal.Message) is { Success: true, Groups: var counts }
        ? Math.Max(1, int.Parse(counts[1].ValueSpan) - int.Parse(counts[2].ValueSpan) - 1)
        : null;

    [GeneratedRegex("max_(completion_|new_|output_)?tokens")]
    private static partial Regex Field();

    [GeneratedRegex("too (large|high|big)|(greater|larger|less) than|exceed|at most|maximum|range|<=", RegexOptions.IgnoreCase)]
    private static partial Regex Excess();

    [GeneratedRegex("context length of ([0-9]{1,9}) tokens.{1,80} ([0-9]{1,9}) tokens from the input")]
    private static partial Regex Counts();
}
