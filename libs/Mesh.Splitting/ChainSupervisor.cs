using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Runner.Experts;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting;

/// <summary>Keeps a chain for one loaded expert. It builds another when this one breaks, and when new hosts allow a better one.</summary>
internal sealed partial class ChainSupervisor(
    BuiltChain first, ChainBuilder builder, ChainPlanner planner, HostSurvey survey, IMeshNode node, TimeProvider time, ILogger logger)
{
    private const int UsualContext = 8192, MaxFormer = 64;

    /// <summary>A host that is still connected gets a new link, but is left out if that breaks within this time too.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _left = [];
    private readonly Dictionary<string, (IStageHost Host, long At)> _breaks = [];
    private TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile BuiltChain _current = first;
    private volatile Chain? _planned;

    /// <summary>It may have broken.</summary>
    public BuiltChain Current => _current;

    /// <summary>Completes when <see cref="Current"/> is another chain.</summary>
    public Task ReplacementOf(BuiltChain broken)
    {
        lock (_gate)
            return ReferenceEquals(broken, _current) ? _replaced.Task : Task.CompletedTask;
    }

    public Chain Describe()
    {
        lock (_gate)
        {
            var chain = _planned ?? new([.. _current.Stages.Zip(_current.Steps.Links, (stage, link) => stage.Assignment.Described with
            {
                Offload = stage.Stage.Card.Offload,
                Kernels = stage.Stage.Card.Kernels,
                ComputeMilliseconds = link.ComputeMilliseconds,
                LinkMilliseconds = link.LinkMilliseconds,
            })]);
            var former = _left.ExceptBy(chain.Stages.Select(stage => stage.Host), host => host.Key);
            return chain with { Former = [.. former.Select(host => new FormerStage(host.Key, time.GetElapsedTime(host.Value)))] };
        }
    }

    /// <returns>Why there is no chain any more. All stages are freed by then, also after a cancellation.</returns>
    public async Task<SplitRefusedException> RunAsync(CancellationToken cancellationToken)
    {
        await using var stages = builder;
        try
        {
            while (true)
            {
                LogChain(planner.Expert, string.Join(", ", Describe().Stages.Select(stage => $"{stage.Layers.First}-{stage.Layers.End - 1} on {stage.Host}")));
                var (reason, context) = await UseAsync(_current, cancellationToken);
                OnEnded(reason);
                var next = await builder.BuildAsync(context, (plan, download) => OnProgress(reason, plan, download), cancellationToken);
                lock (_gate)
                {
                    _replaced.SetResult();
                    (_current, _planned, _replaced) = (next, null, new(TaskCreationOptions.RunContinuationsAsynchronously));
                }
            }
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            return fault as SplitRefusedException ?? new($"Its stages cannot be replaced: {fault.Message}");
        }
    }

    private static bool IsBetter(ChainPlan plan, BuiltChain now) =>
        plan.Shortage is null && (Math.Min(plan.Card.ContextLength, UsualContext), -plan.Stages.Count)
            .CompareTo((Math.Min(now.Stages.Min(stage => stage.Assignment.Order.ContextLength), UsualContext), -now.Stages.Count)) > 0;

    /// <returns>Why the chain has ended, and the context that the next one should keep.</returns>
    private async Task<(string Reason, int? Context)> UseAsync(BuiltChain chain, CancellationToken cancellationToken)
    {
        await using var steps = chain.Steps;
        using var end = CancellationTokenSource.CreateLinkedTokenSource([cancellationToken, .. chain.Stages.Select(stage => stage.Stage.Lost)]);
        var better = FetchBetterAsync(chain, end.Token);
        await Task.WhenAny(steps.Broken, better);
        await end.CancelAsync();
        await better.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        if (better.IsCompletedSuccessfully)
            return ("Its layers move to better machines.", null);
        foreach (var (index, stage) in chain.Stages.Index().Where(stage => stage.Item.Stage.Lost.IsCancellationRequested))
            steps.Break(index, "It has left, or does not answer.");
        if (!steps.Broken.IsCompleted)
            await better;
        var (failed, why) = await steps.Broken;
        return (node.IsHalted ? "The mesh is halted." : Blame(chain.Stages[failed], why), chain.Card.ContextLength);
    }

    /// <summary>Completes when the hosts of a better chain have their files. The present one answers meanwhile.</summary>
    private async Task FetchBetterAsync(BuiltChain now, CancellationToken cancellationToken)
    {
        while (true)
        {
            var changed = survey.WaitForChangeAsync(cancellationToken);
            try
            {
                if (await planner.PlanAsync(null, cancellationToken) is var plan && IsBetter(plan, now) && await builder.TryFetchAsync(plan, _ => { }, cancellationToken))
                    return;
            }
            catch (Exception fault) when (fault is SplitRefusedException or IOException)
            {
                // What is loaded runs on, whatever has become of the hosts' room or of the model's file.
            }
            await changed;
        }
    }

    private string Blame(AssignedStage stage, string why)
    {
        var (host, layers) = (stage.Assignment.Host, stage.Assignment.Order.Layers);
        var reason = $"The stage with layers {layers.First}-{layers.End - 1} on '{host.Name}' is lost.";
        LogLost(planner.Expert, reason, why);
        // A machine that rests comes back on the same connection, and has done nothing wrong.
        if (host is StageHosting.MachineHost { IsPresent: false, Tunnel.Ended.IsCancellationRequested: false })
            return reason;
        var isRepeated = _breaks.TryGetValue(host.Name, out var last) && last.Host == host && time.GetElapsedTime(last.At) < Probation;
        _breaks[host.Name] = (host, time.GetTimestamp());
        survey.Note(planner.Expert, host, isRepeated ? $"{reason} {why}" : reason, excludes: isRepeated);
        return reason;
    }

    private void OnEnded(string reason)
    {
        lock (_gate)
        {
            _planned = Describe() with { Pause = reason };
            foreach (var stage in _planned.Stages.Where(stage => stage.IsJoined))
                _left[stage.Host] = time.GetTimestamp();
            while (_left.Count > MaxFormer)
                _left.Remove(_left.MinBy(host => host.Value).Key);
        }
    }

    private void OnProgress(string reason, ChainPlan plan, Download? download) =>
        _planned = plan.Described with { Pause = download is null ? reason : $"{reason} {ChainPlan.Describe(download)}." };

    [LoggerMessage(LogLevel.Information, "Expert {Expert} has its layers {Stages}")]
    private partial void LogChain(ExpertId expert, string stages);

    [LoggerMessage(LogLevel.Warning, "Expert {Expert}: {Reason} {Cause}")]
    private partial void LogLost(ExpertId expert, string reason, string cause);
}
