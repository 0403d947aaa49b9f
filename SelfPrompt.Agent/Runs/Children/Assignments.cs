using Mesh.Contracts.Records;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Tasks.Waits;

namespace SelfPrompt.Agent.Runs.Children;

/// <param name="Children">Their run ids.</param>
/// <param name="Advice">What went wrong, and the causes that got no child, with their cures.</param>
public sealed record Assignment(IReadOnlyList<string> Children, string Advice)
{
    /// <summary>The children that have no workflow yet.</summary>
    public IReadOnlyList<ChildInput> Unstarted { get; init; } = [];
}

/// <summary>Gives each cause that can be cured to a child run. No two open children share a machine or a setting.</summary>
internal sealed class Assignments(ChildLog children, StoppedTrials stopped, RequestRecords records, Observer observer, TimeProvider time)
{
    private const int MaxOpen = 8, MaxAdvised = 16;
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <summary>Safe to repeat: the children that the parent already has stay.</summary>
    public async Task<Assignment> AssignAsync(RunInput parent, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            // A trial that a halt has left behind gets its machines back first.
            await stopped.ResumeAsync(cancellationToken);
            var (known, report) = (await children.ListAsync(cancellationToken), await records.WhyAsync([], cancellationToken));
            var (causes, advice) = (CausesOf(report), report.Troubles.Select(Remedy.TextOf).ToList());
            var own = known.Where(run => run.Parent == parent.Run).Select(run => run.Id).ToList();
            if (causes.Length == 0)
                return new(own, string.Join(' ', advice.Take(MaxAdvised)));
            var open = await children.InputsAsync(known.Where(run => !run.IsOver), cancellationToken);
            var proposals = await observer.OwnAsync(cancellationToken);
            foreach (var cause in causes)
            {
                var id = ChildLog.IdOf(parent.Run, cause.Id);
                if (own.Contains(id))
                    continue;
                if (Remedy.Of(cause) is not { } remedy)
                    advice.Add(Remedy.TextOf(cause));
                else if (WhyNot(remedy, open, proposals) is { } why)
                    advice.Add($"{remedy.Finding.Text} {why}");
                else
                {
                    open.Add(new(parent with { Run = id, Kind = TaskKind.Waiting, Kinds = null, Created = Now }, remedy));
                    await children.BeginAsync(parent.Run, open[^1], cancellationToken);
                    own.Add(id);
                }
            }
            return new(own, string.Join(' ', advice.Take(MaxAdvised)));
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Whether a run would give a child requests that none has looked at. It does not wake the mesh.</summary>
    public async Task<bool> HasNewsAsync(CancellationToken cancellationToken)
    {
        Remedy[] remedies = [.. CausesOf(await records.WhyAsync([], cancellationToken)).Select(Remedy.Of).OfType<Remedy>()];
        if (remedies.Length == 0)
            return false;
        var (known, proposals) = (await children.ListAsync(cancellationToken), await observer.OwnAsync(cancellationToken));
        var open = await children.InputsAsync(known.Where(run => !run.IsOver), cancellationToken);
        var tried = await children.InputsAsync(known, cancellationToken);
        return remedies.Any(remedy => WhyNot(remedy, open, proposals) is null
            && !tried.Exists(child => child.Remedy.Finding.Id == remedy.Finding.Id && child.Remedy.Latest >= remedy.Latest));
    }

    private long Now => time.GetUtcNow().ToUnixTimeSeconds();

    private static WaitCause[] CausesOf(WaitReport report) => [.. report.Causes.Where(cause => !cause.Cure.Done)];

    private string? WhyNot(Remedy remedy, List<ChildInput> open, IReadOnlyList<OwnProposal> proposals)
    {
        var other = open.Find(child => child.Remedy.Machines.Intersect(remedy.Machines).Any()
            || Conflicts.Between(child.Remedy.Finding.Operation, remedy.Finding.Operation));
        return Conflicts.WhyNot(remedy.Finding.Operation, proposals, Now)
            ?? (other is not null ? $"It is left for later, because the run {other.Run.Run[..12]} works on the same machines or settings."
                : open.Count >= MaxOpen ? $"It is left for later, because {open.Count} tasks are open." : null);
    }
}
