using System.Text.Json;
using Governance.Workflows.Ledger;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Ledger.Artifacts;

namespace Governance.Workflows.Checks;

/// <summary>
/// The runs of the checks, one for each proposal. They are only in memory: after a restart, whoever asks for a run starts it again.
/// Safe for concurrent use.
/// </summary>
internal sealed class CheckRuns(
    GovernanceLedger ledger, CheckClient routers, ArtifactStore artifacts, IHostApplicationLifetime life, TimeProvider time) : IDisposable
{
    private const int MaxKept = 512;

    /// <summary>The change itself may be what ends a worker.</summary>
    private const int MaxInterruptions = 5;

    /// <summary>Files and machines change without a vote, so an older result is only for approvers to read.</summary>
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(10);

    /// <summary>A router or a worker that restarts is back sooner.</summary>
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromMinutes(2), RetryPause = TimeSpan.FromSeconds(2);

    private static readonly CheckReport AfterVote =
        CheckReport.Without(CheckStatus.Waiting, "It is untrusted, so it is checked after the vote, before any user's request.");

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Run> _runs = [];

    /// <summary>Proposals that nobody has approved yet take turns, so an approved one waits for one of them at most.</summary>
    private readonly SemaphoreSlim _unapproved = new(1);

    /// <summary>How often a workflow has asked for this proposal's result. One that asks is not stuck.</summary>
    public long LooksAt(string proposal) => Find(proposal)?.Looks ?? 0;

    /// <summary>Starts the run of a new proposal, so that its approvers see a result.</summary>
    public void Prepare(ProposalState proposal)
    {
        if (proposal.Status == ProposalStatus.Open && CheckRules.Covers(proposal.Act.Operation))
            Show(proposal, ChangeOf(proposal));
    }

    /// <summary>The progress or the result. An open proposal without a run gets one.</summary>
    /// <param name="change">Null: it cannot be applied now.</param>
    public CheckReport? Show(ProposalState proposal, Change? change)
    {
        lock (_gate)
        {
            if (_runs.TryGetValue(proposal.Hash, out var run))
                return proposal.IsClosed && run.Report.Status is CheckStatus.Running ? null : run.Report;
            if (proposal.Status != ProposalStatus.Open || change is null || !CheckRules.AreNeeded(change) || ledger.State.IsHalted)
                return null;
            return CheckRules.WaitForVote(proposal.Act) ? AfterVote : MakeRoom() ? Start(proposal, null).Report : null;
        }
    }

    /// <summary>For an approved proposal: a result that holds for the mesh of now.</summary>
    /// <returns>Null: there is none after <paramref name="wait"/>, and a run goes on.</returns>
    public async Task<CheckReport?> AwaitAsync(ProposalState proposal, TimeSpan wait)
    {
        Run? run;
        lock (_gate)
        {
            MakeRoom();
            if (!_runs.TryGetValue(proposal.Hash, out run) || run.IsQueued || (run.Work.IsCompleted && !Holds(run, proposal)))
                run = Start(proposal, run);
            run.Looks++;
        }
        await run.Work.WaitAsync(wait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The workflow logs a defect, and pauses before it asks again.
        if (run.Work is { IsCompleted: true, IsCompletedSuccessfully: false })
            await run.Work;
        return run.Work.IsCompleted && Holds(run, proposal) ? run.Report : null;
    }

    /// <returns>Null: the ledger names no result.</returns>
    public async Task<CheckReport?> ReadStoredAsync(ProposalState proposal, CancellationToken cancellationToken)
    {
        if (proposal.CheckReport is not { } hash || await artifacts.GetAsync(hash, cancellationToken) is not { } bytes)
            return null;
        var report = JsonSerializer.Deserialize(bytes, CheckJson.Default.CheckReport)!;
        lock (_gate)
            if (MakeRoom())
                _runs[proposal.Hash] = new() { Report = report };
        return report;
    }

    public void Dispose() => _unapproved.Dispose();

    private Run? Find(string proposal)
    {
        lock (_gate)
            return _runs.GetValueOrDefault(proposal);
    }

    private Change? ChangeOf(ProposalState proposal)
    {
        try
        {
            return ledger.State.ChangeOf(proposal.Act.Operation);
        }
        catch (ActRefusedException)
        {
            return null;
        }
    }

    private bool Holds(Run run, ProposalState proposal) => run.Basis == BasisOf(proposal.Act.Operation)
        && time.GetElapsedTime(run.Ended) < Validity && (run.HasRetried || run.Report.Status != CheckStatus.Unavailable);

    /// <summary>What a result depends on. A tuned model is asked alone, so changes to other models leave its result valid.</summary>
    private string BasisOf(Operation operation)
    {
        var (state, mesh) = (ledger.State, ledger.State.Configuration!);
        var loads = mesh.Tunings.Where(one => !ModelTuning.LoadAlike(one, null)).Select(one => one with { KeepAliveSeconds = null, Machines = null });
        object?[] parts = operation is TuneModels tuned
            ? [state.Checks, mesh.Routing.Experts.Admitted, loads.IntersectBy(tuned.Models.Select(one => one.Expert), one => one.Expert)]
            : [state.Checks, mesh.Routing, mesh.Pools, mesh.Voters, mesh.EnsembleVoters, loads];
        return JsonSerializer.Serialize(parts);
    }

    /// <summary>Forgets the oldest result of a proposal that has ended.</summary>
    private bool MakeRoom()
    {
        if (_runs.Count >= MaxKept && _runs.Where(one => !ledger.State.Unfinished.Contains(one.Key)).ToList() is [_, ..] ended)
            _runs.Remove(ended.MinBy(one => one.Value.Ended).Key);
        return _runs.Count < MaxKept;
    }

    private Run Start(ProposalState proposal, Run? before)
    {
        var run = _runs[proposal.Hash] = new() { Looks = before?.Looks ?? 0, IsQueued = proposal.Status == ProposalStatus.Open };
        run.Work = Task.Run(() => run.IsQueued ? RunInTurnAsync(proposal, run) : RunAsync(proposal, run, life.ApplicationStopping));
        return run;
    }

    private async Task RunInTurnAsync(ProposalState proposal, Run run)
    {
        await _unapproved.WaitAsync(life.ApplicationStopping);
        try
        {
            run.IsQueued = false;
            await RunAsync(proposal, run, life.ApplicationStopping);
        }
        finally
        {
            _unapproved.Release();
        }
    }

    private async Task RunAsync(ProposalState proposal, Run run, CancellationToken cancellationToken)
    {
        var (interruptions, hasBegun) = (0, false);
        for (long? firstFault = null; IsWanted(); await Task.Delay(RetryPause, time, cancellationToken))
        {
            hasBegun = false;
            var (basis, isApproved) = (BasisOf(proposal.Act.Operation), ledger.State.Find(proposal.Hash).Status == ProposalStatus.Approved);
            var result = await routers.RunAsync(proposal.Act.Operation, ledger.State.Configuration!, OnProgress, cancellationToken);
            if (!IsWanted())
                break;
            if (hasBegun)
                (firstFault, interruptions) = (null, interruptions + 1);
            if (result.Status != CheckStatus.Unavailable || interruptions == MaxInterruptions
                || time.GetElapsedTime(firstFault ??= time.GetTimestamp()) > RetryTimeout)
            {
                (run.Basis, run.HasRetried, run.Ended, run.Report) = (basis, isApproved, time.GetTimestamp(), result);
                return;
            }
            run.Report = result with { Status = CheckStatus.Running };
        }
        // After a halt, an open proposal gets a new run.
        lock (_gate)
            if (_runs.GetValueOrDefault(proposal.Hash) == run)
                _runs.Remove(proposal.Hash);

        bool IsWanted() => Find(proposal.Hash) == run && !ledger.State.IsHalted && ledger.State.Unfinished.Contains(proposal.Hash);

        bool OnProgress(CheckReport progress)
        {
            (run.Report, hasBegun) = (progress, true);
            return IsWanted();
        }
    }

    private sealed class Run
    {
        public CheckReport Report { get; set; } = CheckReport.Without(CheckStatus.Running, "The checks are about to start.");
        public Task Work { get; set; } = Task.CompletedTask;
        public long Looks { get; set; }

        /// <summary>It waits for the runs of other open proposals.</summary>
        public bool IsQueued { get; set; }

        /// <summary>Null until there is a result.</summary>
        public string? Basis { get; set; }

        /// <summary>The last attempt began after the approval. Only then does a mesh that did not answer end the proposal.</summary>
        public bool HasRetried { get; set; }

        /// <summary>A timestamp.</summary>
        public long Ended { get; set; }
    }
}
