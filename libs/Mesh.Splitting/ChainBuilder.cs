using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Inference.Chains;
using Mesh.Runner.Experts;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting;

internal sealed record AssignedStage(Assignment Assignment, IStage Stage);

internal sealed record BuiltChain(StageChain Steps, IReadOnlyList<AssignedStage> Stages, ModelCard Card);

/// <summary>Fetches, loads and links the stages of one expert. A stage that the next chain can use stays loaded. For one caller at a time.</summary>
internal sealed class ChainBuilder(ChainPlanner planner, HostSurvey survey, IMeshNode node, TimeProvider time) : IAsyncDisposable
{
    /// <summary>A machine hears of a halt and of its end a little before or after this worker, and takes no link meanwhile.</summary>
    private const int LinkAttempts = 20;

    /// <summary>A host is left out only for a while, so hosts that fail slowly could take turns for ever.</summary>
    private const int MaxPlans = 8;

    private static readonly TimeSpan LinkPause = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<IStageHost, AssignedStage> _loaded = [];

    /// <summary>A host that fails is left out, and the others get its layers.</summary>
    /// <param name="context">See <see cref="ChainPlanner.PlanAsync"/>.</param>
    /// <param name="progress">Gets each plan, and how much of its files the hosts have; null once they have all.</param>
    /// <exception cref="SplitRefusedException">The hosts that are left cannot hold it.</exception>
    public async Task<BuiltChain> BuildAsync(int? context, Action<ChainPlan, Download?> progress, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxPlans; attempt++)
        {
            var plan = await planner.PlanAsync(context, cancellationToken);
            if (plan.Shortage is { } shortage)
                throw new SplitRefusedException(shortage) { IsShortage = true };
            progress(plan, null);
            if (!await TryFetchAsync(plan, download => progress(plan, download), cancellationToken))
                continue;
            progress(plan, null);
            await FreeAsync(_loaded.Keys.Except(plan.Stages.Where(IsLoaded).Select(stage => stage.Host)));
            if (await TryAllAsync(plan.Stages.Where(stage => !_loaded.ContainsKey(stage.Host)), LoadAsync, cancellationToken)
                && await TryLinkAsync(plan, cancellationToken) is { } chain)
                return chain;
        }
        throw new SplitRefusedException($"{survey.FaultsOf(planner.Expert)}Its stages failed to load in {MaxPlans} attempts.");
    }

    /// <returns>False: a host has failed, and later plans leave it out.</returns>
    public Task<bool> TryFetchAsync(ChainPlan plan, Action<Download> progress, CancellationToken cancellationToken)
    {
        var done = plan.Stages.Where(stage => !IsLoaded(stage)).ToDictionary(stage => stage, _ => 0L);
        return TryAllAsync(done.Keys, (stage, token) => stage.Host.FetchAsync(stage.Order, stage.File, bytes => Count(stage, bytes), token), cancellationToken);

        void Count(Assignment stage, long bytes)
        {
            lock (done)
            {
                done[stage] = bytes;
                progress(new(done.Values.Sum(), done.Keys.Sum(other => other.File.Length)));
            }
        }
    }

    public async ValueTask DisposeAsync() => await FreeAsync(_loaded.Keys);

    private bool IsLoaded(Assignment wanted) => _loaded.GetValueOrDefault(wanted.Host) is { Stage.Lost.IsCancellationRequested: false, Assignment.Order: var order }
        && (order.File, order.DraftModelPath) == (wanted.Order.File, wanted.Order.DraftModelPath) && order.ContextLength >= wanted.Order.ContextLength;

    private async Task LoadAsync(Assignment stage, CancellationToken cancellationToken) =>
        _loaded[stage.Host] = new(stage, await stage.Host.LoadAsync(stage.Order, cancellationToken));

    private Task FreeAsync(IEnumerable<IStageHost> hosts) =>
        Task.WhenAll(hosts.ToArray().Select(host => _loaded.TryRemove(host, out var loaded) ? loaded.Stage.DisposeAsync().AsTask() : Task.CompletedTask));

    private async Task<BuiltChain?> TryLinkAsync(ChainPlan plan, CancellationToken cancellationToken)
    {
        var (stages, streams) = (plan.Stages.Select(stage => _loaded[stage.Host]).ToList(), new ConcurrentDictionary<Assignment, Stream>());
        try
        {
            if (!await TryAllAsync(plan.Stages, async (stage, token) => streams[stage] = await ConnectAsync(_loaded[stage.Host].Stage, token), cancellationToken))
                return null;
            var steps = new StageChain(plan.Stages.Select(stage => new ChainLink(streams[stage], stage.Order.Layers)), planner.Rows, plan.Card.VocabularySize, time);
            streams.Clear();
            return new(steps, stages, plan.Card with
            {
                ContextLength = Math.Min(plan.Card.ContextLength, stages.Min(stage => stage.Stage.Card.ContextLength)),
                TokensPerSecond = 1 / stages.Sum(stage => 1 / stage.Stage.Card.TokensPerSecond),
                PromptTokensPerSecond = 1 / stages.Sum(stage => 1 / stage.Stage.Card.PromptTokensPerSecond),
            });
        }
        finally
        {
            foreach (var stream in streams.Values)
                await stream.DisposeAsync();
        }
    }

    private async Task<Stream> ConnectAsync(IStage stage, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            for (var revision = node.Revision; node.IsHalted;)
                revision = await node.WaitForChangeAsync(revision, cancellationToken);
            try
            {
                return await stage.ConnectAsync(cancellationToken);
            }
            catch (StageException) when (attempt < LinkAttempts && !stage.Lost.IsCancellationRequested)
            {
                await Task.Delay(LinkPause, time, cancellationToken);
            }
        }
    }

    /// <summary>On all hosts at once. The first failure ends the others' work, because the next plan may give them other layers.</summary>
    private async Task<bool> TryAllAsync(IEnumerable<Assignment> stages, Func<Assignment, CancellationToken, Task> work, CancellationToken cancellationToken)
    {
        try
        {
            var limits = new ParallelOptions { MaxDegreeOfParallelism = Chain.MaxStages, CancellationToken = cancellationToken };
            await Parallel.ForEachAsync(stages.ToArray(), limits, async (stage, token) =>
            {
                try
                {
                    await work(stage, token);
                }
                catch (StageException fault) when (!token.IsCancellationRequested)
                {
                    survey.Note(planner.Expert, stage.Host, fault.Message);
                    throw;
                }
            });
            return true;
        }
        catch (StageException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }
}
