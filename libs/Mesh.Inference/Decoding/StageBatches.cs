using System.Diagnostics;
using Mesh.Inference.Gguf;

namespace Mesh.Inference.Decoding;

/// <summary>Chooses the steps of a stage's next batch, and gives the batch its input. For the decode thread.</summary>
/// <param name="tokens">Null in all but the first stage.</param>
/// <param name="isExact">The shape of a batch must not depend on when its rows arrive.</param>
internal sealed class StageBatches(StageRole role, TokenTable? tokens, BatchBuffer batch, SpeedMeter speed, bool isExact, bool hasGridPositions) : IDisposable
{
    /// <summary>The steps of a group arrive one by one. The first waits for the others for this share of a token's time.</summary>
    private const double GatherShare = 0.1;

    private static readonly TimeSpan MaxGathering = TimeSpan.FromMilliseconds(20);

    private readonly float[] _input = GC.AllocateUninitializedArray<float>(batch.Capacity * role.Width, pinned: true);
    private long _gathersSince;
    private volatile bool _isStarved;

    /// <summary>The steps that the next batch may have, oldest first.</summary>
    public List<StepWork> Ready { get; } = [];

    /// <summary>All steps wait for other stages. May be read by any thread.</summary>
    public bool IsStarved => _isStarved;

    /// <summary>Sessions form as many groups as there are stages, so that each stage can compute one group while the others compute theirs.</summary>
    /// <returns>False: the next batch begins now, with <see cref="Ready"/>.</returns>
    public bool Waits(List<StepWork> running, int sessions, AutoResetEvent signal)
    {
        var (group, shortSteps) = (Math.Max(1, (sessions + role.Stages - 1) / role.Stages), 0);
        Ready.Clear();
        foreach (var work in running)
        {
            work.BatchCount = 0;
            var needed = isExact ? Math.Min(BatchPlan.TokensOfPlainStep(work), batch.Capacity) : 1;
            if (work.Stage!.Limit - work.Next >= needed && (work.Request.TokenCount > BatchPlan.ShortStep || shortSteps++ < group))
                Ready.Add(work);
        }
        if (_isStarved = Ready.Count == 0)
            return signal.WaitOne();
        if (!isExact && shortSteps < group && shortSteps == Ready.Count && TimeToGather() is { Ticks: > 0 } left)
        {
            Gathering.Pause(signal, left);
            return true;
        }
        _gathersSince = 0;
        return false;
    }

    /// <summary>For a batch that was built of <see cref="Ready"/>.</summary>
    public void Feed()
    {
        foreach (var work in Ready)
            for (var i = 0; i < work.BatchCount; i++)
            {
                var row = _input.AsSpan((work.BatchStart + i) * role.Width, role.Width);
                if (tokens is null)
                    work.Stage!.Read(work.Next + i, row);
                else
                    tokens.Read(work.Request.Tokens[work.Next + i - work.Request.Position], row);
            }
        batch.UseRows(_input, hasGridPositions);
    }

    public void Dispose() => tokens?.Dispose();

    private TimeSpan TimeToGather()
    {
        if (_gathersSince == 0)
            _gathersSince = Stopwatch.GetTimestamp();
        return TimeSpan.FromSeconds(Math.Min(GatherShare / speed.Speed.Generated, MaxGathering.TotalSeconds)) - Stopwatch.GetElapsedTime(_gathersSince);
    }
}
