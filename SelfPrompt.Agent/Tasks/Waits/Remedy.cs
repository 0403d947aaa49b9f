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
    internal static Remedy? Of(WaitCause cause, HashSet<string> keys)
    {
        if (cause.Cure is not { Done: false, Change: { Replay: var replay } change })
            return null;
        var promise = new Estimate(Metric, Unit, replay.Before, replay.After, replay.Before - replay.After, replay.Low, replay.High, replay.Requests);
        var operation = change.Operation.Deserialize(GovernanceJson.Default.Operation)!;
        // A machine's door counts as a key, but the names in a change are public.
        var text = TextOf(cause, [.. keys.Except(change.Machines).Except(change.Models)]);
        return new(new(cause.Id, TaskKind.Waiting, text, operation, promise, 1, cause.LostSeconds), change.Machines, change.Models, cause.Latest);
    }

    /// <summary>The cause and its cure for the ledger, which everybody can read for ever: without secrets or names of keys.</summary>
    internal static string TextOf(WaitCause cause, HashSet<string> keys) => $"{Public(cause.Text, keys)} {Public(cause.Cure.Text, keys)}";

    private static string Public(string text, HashSet<string> keys)
    {
        var line = Fence.Line(text, 4 * MaxText).Replace("PRIVATE", "private", StringComparison.Ordinal);
        return Fence.Line(Name().Replace(line, word => word.Value.TrimEnd('.') is var name
            && (keys.Contains(name) || keys.Contains(word.Value) || Secrets.AreIn(name)) ? $"…{word.Value[name.Length..]}" : word.Value), MaxText);
    }

    [GeneratedRegex("[A-Za-z0-9._@-]+", RegexOptions.None, 1000)]
    private static partial Regex Name();
}
