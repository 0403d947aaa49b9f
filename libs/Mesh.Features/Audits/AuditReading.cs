using Mesh.Fieldprint.Audits;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Audits;

/// <summary>What one reference made of a session.</summary>
public sealed record Reading(Hosted Reference, IReadOnlyCollection<PrintComparison> Comparisons, PrintLimits Limits);

/// <summary>Has a reference read a session, where users leave time for it. For one session at a time.</summary>
public sealed class AuditReading(
    EqualModels models, ModelHashes hashes, AuditService service, ExpertDirectory directory, ModelDirectory pools, IOptions<FieldprintOptions> options, TimeProvider time)
{
    /// <summary>A reference that takes longer for one step is given up, or no audit would follow.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(10);

    private readonly PrintLimits? _measured = options.Value.LimitsFile is { Length: > 0 } file ? PrintLimits.Load(file) : null;

    /// <inheritdoc cref="EqualModels.OpenAsync" path="/param[@name='first']|/exception"/>
    public async Task<Reading> ReadAsync(Hosted audited, SessionReplay replay, Hosted? first, CancellationToken cancellationToken)
    {
        var equal = await models.OpenAsync(audited, replay.Length, first, cancellationToken);
        var (pace, comparisons) = (pools.PoolOf(audited.Name).Queue.Background, new List<PrintComparison>());
        using var deadline = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, equal.Needed, deadline.Token);
        try
        {
            await using var reading = new ReplayReader(equal.Channel, service.BeginAudit)
                .CompareAsync(replay, stop.Token).GetAsyncEnumerator(stop.Token);
            while (await NextAsync(reading, equal, pace, deadline, stop.Token))
                comparisons.AddRange(reading.Current);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw equal.Needed.IsCancellationRequested
                ? ReferenceCopy.GivenUp()
                : new NoEqualModelException("failed", $"The reference '{equal.Replica.Name}' did not answer within {StepTimeout.TotalMinutes} minutes.");
        }
        return new(equal.Replica, comparisons, await LimitsAsync(audited, equal.Replica, cancellationToken));
    }

    private async Task<bool> NextAsync(
        IAsyncEnumerator<IReadOnlyList<PrintComparison>> reading, EqualModel equal, BackgroundPace pace, CancellationTokenSource deadline, CancellationToken cancellationToken)
    {
        deadline.CancelAfter(StepTimeout);
        using (await pace.EnterAsync(ReplayReader.MostStepTokens, cancellationToken))
        using (equal.Load?.Begin(time))
            return await reading.MoveNextAsync();
    }

    /// <summary>A calibration holds for one build on CPUs. Nobody can check a claim to another build or to a GPU, so neither buys more than the built-in limits.</summary>
    private async Task<PrintLimits> LimitsAsync(Hosted audited, Hosted reference, CancellationToken cancellationToken)
    {
        var parameters = reference.Card!.Parameters;
        if (_measured is null)
            return PrintLimits.For(parameters);
        if (!await hashes.HaveOneBuildAsync(audited, reference, cancellationToken))
            return _measured.AtLeastBuiltIn(parameters);
        // The replica may have been unloaded since it answered, so a GPU on its machine counts too.
        var hasGpu = directory.Find(audited.Name) is { Model.Offload.GpuLayers: > 0 } or { Memory.GpuBytes: > 0 };
        return hasGpu || reference.Card.Offload?.GpuLayers > 0 ? _measured.OnGpu(parameters) : _measured;
    }
}
