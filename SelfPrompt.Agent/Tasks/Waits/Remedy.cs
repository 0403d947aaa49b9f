using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Records;
using Mesh.Governance;
using Mesh.Platform.Keys;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Proposing;

namespace SelfPrompt.Agent.Tasks.Waits;

/// <summary>A cause of waiting that a change would cure. The members mean the same as in <see cref="TriedChange"/>.</summary>
/// <param name="Latest">The number of the newest request that lost time.</param>
public sealed partial record Remedy(Finding Finding, IReadOnlyList<string> Machines, IReadOnlyList<string> Models, long Latest)
{
    public const string Metric = "request_seconds", Unit = "s per request";

    /// <summary>Of a cause and of its cure. Both fit into a proposal's reason, together with the numbers.</summary>
    private const int MaxText = 750;

    /// <summary>Null where there is nothing to propose.</summary>
    internal static Remedy? Of(WaitCause cause)
    {
        if (cause.Cure is not { Done: false, Change: { Replay: var replay } change })
            return null;
        var promise = new Estimate(
            Metric, Unit, replay.Before, replay.After, replay.Before - replay.After, replay.Low, replay.High, replay.Requests);
        var operation = change.Operation.Deserialize(GovernanceJson.Default.Operation)!;
        var finding = new Finding(cause.Id, TaskKind.Waiting, TextOf(cause), operation, promise, 1, cause.LostSeconds);
        return new(finding, change.Machines, change.Models, cause.Latest);
    }

    /// <summary>The cause and its cure for the ledger, which everybody can read for ever: without secrets or names of keys.</summary>
    internal static string TextOf(WaitCause cause) => $"{Public(cause.Text)} {Public(cause.Cure.Text)}";

    /// <inheritdoc cref="TextOf(WaitCause)"/>
    internal static string TextOf(Trouble trouble) => $"{Public(trouble.Text)} {Public(trouble.Advice)}";

    private static string Public(string text)
    {
        // The mark of a private key spans several words.
        var words = Fence.Line(KeyName().Replace(text, "a key"), MaxText)
            .Replace("PRIVATE KEY", "private key", StringComparison.Ordinal).Split(' ');
        return string.Join(' ', words.Select(word => Secrets.AreIn($"{word}.") ? "…" : word));
    }

    /// <summary>How a report names a key.</summary>
    [GeneratedRegex("the key '[^']*'", RegexOptions.IgnoreCase, 1000)]
    private static partial Regex KeyName();
}
