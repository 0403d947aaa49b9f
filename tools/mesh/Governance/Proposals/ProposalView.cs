using System.Text.Json;
using Mesh.Contracts.Labels;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Canaries;
using Mesh.Governance.Operations;
using Mesh.Tool.Client;
using Mesh.Tool.Texts;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Mesh.Tool.Governance.Proposals;

/// <summary>Proposals for people.</summary>
internal static class ProposalView
{
    private const string AcceptedLoss = "accepted: it takes effect even if it does not pass the checks";

    public static IRenderable List(IEnumerable<ProposalAnswer> proposals, long now)
    {
        var table = Tables.Table("proposal", "status", "tier", "operation", "by", "votes", "time left", "reason");
        foreach (var p in proposals)
            table.AddRow(Tables.Cells(Plain.Short(p.Hash), p.Status, p.Tier,
                p.Pool is { } pool ? $"{p.Kind} in {Plain.Short(pool)}" : p.Trial ? $"{p.Kind} (trial)" : p.Kind, p.Proposer,
                $"{p.Votes.Count(v => v.Choice == "approve")}/{p.Needed}", p.Status == "open" ? Durations.Until(p.Deadline, now) : "", Cut(p.Reason)));
        return table;
    }

    /// <summary>What somebody is asked to sign.</summary>
    public static IRenderable Signed(SignedAct<Proposal> proposal, long now)
    {
        var act = proposal.Act;
        var grid = Tables.Grid();
        Tables.Row(grid, "proposal", proposal.Hash);
        Tables.Row(grid, "by", act.Proposer);
        Tables.Row(grid, "reason", act.Reason);
        Tables.Row(grid, "operation", Text(act.Operation));
        if (act.Trial)
            Tables.Row(grid, "trial", TrialOf(act.Proposer));
        if (act.AcceptsLoss)
            Tables.Row(grid, "loss", AcceptedLoss);
        if (act.Label is { } label)
            Tables.Row(grid, "label", $"{label.Name()}{(label.IsTainted() ? ": it contains untrusted text, so it needs the next tier" : "")}");
        Tables.Row(grid, "deadline", $"{DateTimeOffset.FromUnixTimeSeconds(act.Deadline):u} ({Durations.Until(act.Deadline, now)})");
        return grid;
    }

    /// <summary>How it stands.</summary>
    /// <param name="pool">The one that it names, in words.</param>
    public static IRenderable Standing(ProposalAnswer proposal, long now, string? pool = null)
    {
        var grid = Tables.Grid();
        Tables.Row(grid, "proposal", proposal.Hash);
        Tables.Row(grid, "status", proposal.Status + (proposal.Outcome is { Length: > 0 } outcome ? $": {outcome}" : ""));
        if (proposal.Effect is { Length: > 0 } effect)
            Tables.Row(grid, "effect", effect);
        Tables.Row(grid, "tier", proposal.Tier + (proposal.Domain is { } domain ? $", domain {domain}" : ""));
        Tables.Row(grid, "operation", ChangeSentences.OfOperation(proposal.Operation));
        if (proposal.Trial)
            Tables.Row(grid, "trial", TrialOf(proposal.Proposer));
        if (proposal.AcceptsLoss)
            Tables.Row(grid, "loss", AcceptedLoss);
        if (proposal.Pool is { } family)
            Tables.Row(grid, "pool", pool ?? Plain.Short(family));
        Tables.Row(grid, "by", $"{proposal.Proposer}: {proposal.Reason}");
        Tables.Row(grid, "votes", Votes(proposal));
        if (proposal.Status == "open")
            Tables.Row(grid, "time left", Durations.Until(proposal.Deadline, now));
        if (proposal.Status == "open" && proposal.Effective > now)
            Tables.Row(grid, "review", $"approvals take effect in {Durations.Until(proposal.Effective.Value, now)}");
        if (proposal.Checks is { } checks && proposal.Outcome?.Contains(checks.Summary, StringComparison.Ordinal) != true)
            Tables.Row(grid, "checks", checks.Summary);
        List<IRenderable> parts = [grid];
        if (proposal.Diff is [_, ..] changes)
            parts.Add(Diff([.. changes.Select(change => change.Field)]));
        if (proposal.BlastRadius is { } blast)
            parts.Add(new Text(Plain.Of($"Affects: {blast.Text}")));
        parts.AddRange(CheckView.Of(proposal.Checks));
        if (proposal.Deployment is { } canary && proposal.Status == "deploying")
            parts.Add(Canary(canary, now));
        return new Rows(parts);
    }

    public static IRenderable Diff(IReadOnlyList<FieldChange> changes) => new Text(string.Concat(
        changes.SelectMany(change => change.Sentences).DefaultIfEmpty("No configuration change.").Select(line => $"{Plain.Of(line)}\n")));

    /// <summary>All that is signed, as people read it: no escapes but those of <see cref="Plain"/>.</summary>
    public static string Text(Operation operation) =>
        ChangeSentences.OfOperation(JsonSerializer.SerializeToElement(operation, GovernanceJson.Default.Operation));

    private static IRenderable Canary(CanaryAnswer canary, long now)
    {
        var table = Tables.Table($"canary, {canary.Share * 100:0.###} % of the sessions", "sessions", "errors", "p99 per token", "own tokens, nats", "feedback");
        foreach (var (name, arm) in new[] { ("candidate", canary.Candidate), ("control", canary.Control) })
            if (arm is not null)
                table.AddRow(Tables.Cells(name, $"{arm.Sessions} of {canary.Sessions}", $"{arm.Errors}",
                    $"{P99(arm):0.#} ms", $"{arm.Own.Mean:0.###}", $"{arm.Feedback.Sum:+0;-0;0}"));
        var verdict = $"verdict: {canary.Verdict} {canary.Reason}{(canary.Ends is { } ends ? $"; ends in {Durations.Until(ends, now)}" : "")}";
        return new Rows(table, new Text(Plain.Of(verdict)));
    }

    private static string TrialOf(string proposer) => $"{proposer} may undo it without a vote, for {EndTrial.MaxDays} days after it takes effect";

    private static double P99(ArmReport arm) => LatencyBuckets.At(arm.Latencies, (long)Math.Ceiling(0.99 * arm.Latencies.Sum()));

    private static string Votes(ProposalAnswer proposal)
    {
        var votes = proposal.Votes.Select(v => $"{v.Voter} {(v.Choice == "approve" ? "approves" : "rejects")}{(v.Reason is { } reason ? $" ({reason})" : "")}");
        var missing = proposal.Status == "open" ? (proposal.Voters ?? []).Except(proposal.Votes.Select(v => v.Voter)).ToArray() : [];
        return string.Join(", ", votes.Prepend($"{proposal.Votes.Count(v => v.Choice == "approve")} of {proposal.Needed}"))
            + (missing.Length > 0 ? $"; waiting for {string.Join(", ", missing)}" : "");
    }

    private static string Cut(string text) => text.Length <= 60 ? text : text[..59] + "…";
}
