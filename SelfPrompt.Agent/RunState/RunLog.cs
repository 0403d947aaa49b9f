using System.Text.Json;
using Mesh.Governance.Acts;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Json;
using SelfPrompt.Agent.Policy;

namespace SelfPrompt.Agent.RunState;

/// <summary>A step of a run as the ledger has it.</summary>
/// <param name="Index">Of its entry.</param>
public sealed record LoggedStep(long Index, SelfStep Act);

public sealed record LoggedSteps(IReadOnlyList<LoggedStep> Steps);

/// <summary>What the artifact of a step holds.</summary>
public sealed record StepRecord<T>(T Result, Spent Spent, IReadOnlyList<ToolDecision> Decisions);

/// <summary>
/// Runs in the ledger: every step is a signed entry under <c>self/[run]/[step]</c>, there once. A step that was written is not done again, whoever died after it: its result is read from its
/// artifact, which governance keeps as long as the run goes on.
/// </summary>
internal sealed class RunLog(MeshClient mesh, AgentKeys keys, TimeProvider time)
{
    /// <summary>Runs that one answer lists.</summary>
    public const int MostRuns = 256;
    private const int MostSummary = 2000;

    /// <summary>This process has tried to write a run's first entry.</summary>
    public Signal Begun { get; } = new();

    /// <summary>The same for a last entry.</summary>
    public Signal Ended { get; } = new();

    /// <summary>Null: there is no such run.</summary>
    public async Task<LoggedRun?> FindAsync(string run, CancellationToken cancellationToken) =>
        LoggedRun.AllOf(await OfAsync(run, cancellationToken)).FirstOrDefault();

    /// <summary>Without those that ended long ago.</summary>
    public async Task<LoggedRun[]> FindAsync(IEnumerable<string> runs, CancellationToken cancellationToken) =>
        [.. (await Task.WhenAll(runs.Select(run => FindAsync(run, cancellationToken)))).OfType<LoggedRun>()];

    /// <summary>Of one run, newest first; empty: there is none.</summary>
    public Task<IReadOnlyList<LoggedStep>> OfAsync(string run, CancellationToken cancellationToken) => ReadAsync($"run={run}", cancellationToken);

    /// <summary>Of the runs that moved last, whole ones.</summary>
    public Task<IReadOnlyList<LoggedStep>> NewestAsync(int runs, CancellationToken cancellationToken) => ReadAsync($"runs={runs}", cancellationToken);

    /// <summary>Of the runs that have not ended.</summary>
    public Task<IReadOnlyList<LoggedStep>> OpenAsync(CancellationToken cancellationToken) => ReadAsync($"open=true&runs={MostRuns}", cancellationToken);

    /// <summary>Null: the artifact is not there any more.</summary>
    public async Task<StepRecord<T>?> ResultAsync<T>(string artifact, CancellationToken cancellationToken) =>
        await mesh.FindArtifactAsync(artifact, cancellationToken) is { } bytes ? JsonSerializer.Deserialize<StepRecord<T>>(bytes, AgentJson.Options) : null;

    /// <summary>Does a step unless it was done, and writes it down.</summary>
    /// <param name="work">The result, a summary for people, and the proposal it handed in.</param>
    /// <returns>What stands in the ledger, which may be somebody else's doing of the same step, and the artifact that holds it.</returns>
    public async Task<(StepRecord<T> Record, string Artifact)> OnceAsync<T>(
        string run, string step, ToolGate gate, Func<Task<(T Result, string Summary, string? Proposal)>> work, CancellationToken cancellationToken)
    {
        if ((await OfAsync(run, cancellationToken)).FirstOrDefault(s => s.Act.Step == step) is { Act.Artifact: { } kept } && await ResultAsync<T>(kept, cancellationToken) is { } before)
            return (before, kept);
        var (result, summary, proposal) = await work();
        var record = new StepRecord<T>(result, gate.Spent, gate.Decisions);
        var artifact = await mesh.PutArtifactAsync(JsonSerializer.SerializeToUtf8Bytes(record, AgentJson.Options), cancellationToken);
        var standing = await WriteAsync(run, step, summary, artifact, proposal, cancellationToken);
        return standing.Act.Artifact is { } other && other != artifact && await ResultAsync<T>(other, cancellationToken) is { } theirs ? (theirs, other) : (record, artifact);
    }

    /// <summary>Written and committed when this returns; one that is there already stays as it is, and is answered.</summary>
    public async Task<LoggedStep> WriteAsync(string run, string step, string summary, string? artifact, string? proposal, CancellationToken cancellationToken)
    {
        var name = (await mesh.GetAsync("governance/configuration?machines=false", cancellationToken)).GetProperty("mesh").GetString()!;
        using var key = keys.Load();
        var act = new SelfStep(name, keys.Member, run, step, Cut(summary), time.GetUtcNow().ToUnixTimeSeconds(), artifact, proposal);
        try
        {
            var standing = await mesh.PostNoteAsync("governance/self", SignedAct.Sign(act, key).Note.ToString(), cancellationToken);
            return standing.Deserialize<LoggedStep>(AgentJson.Options)!;
        }
        finally
        {
            (step switch { LoggedRun.First => Begun, SelfStep.Last => Ended, _ => null })?.Raise();
        }
    }

    private static string Cut(string summary) =>
        summary.Length <= MostSummary ? summary : summary[..(char.IsLowSurrogate(summary[MostSummary]) ? MostSummary - 1 : MostSummary)];

    private async Task<IReadOnlyList<LoggedStep>> ReadAsync(string query, CancellationToken cancellationToken) =>
        (await mesh.GetAsync<LoggedSteps>($"governance/self?wake=false&{query}", cancellationToken)).Steps;
}
