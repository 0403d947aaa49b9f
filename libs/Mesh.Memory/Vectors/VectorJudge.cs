namespace Mesh.Memory.Vectors;

/// <summary>
/// Has a model compare the few questions that the words leave in doubt. No vector is kept, so none outlives its memory or its model, and an import costs no model time.
/// Safe for concurrent use.
/// </summary>
/// <param name="models">Gives those that may read memories, the best first.</param>
public sealed class VectorJudge(Func<IEnumerable<VectorModel>> models, TimeProvider time)
{
    private const int MaxModels = 16;

    /// <summary>After this the words decide alone.</summary>
    internal static readonly TimeSpan CompareTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan CalibrationTimeout = TimeSpan.FromMinutes(2), RetryDelay = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, (Task<Calibration?> Task, long Began)> _calibrations = [];

    /// <param name="mayAccept">False: the words have accepted every pair, so only a model that may refuse is asked.</param>
    /// <returns>One for each pair, or none if no useful model answers in time.</returns>
    internal async Task<Distance[]> CompareAsync(IReadOnlyList<(string Known, string Asked)> pairs, bool mayAccept, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CompareTimeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var texts = pairs.SelectMany(pair => new[] { pair.Known, pair.Asked }).Distinct().ToList();
        try
        {
            foreach (var model in models().Where(model => mayAccept || model.MayRefuse))
                if (await CalibrationOf(model).WaitAsync(stop.Token) is { IsUseful: true } calibration
                    && await model.EmbedAsync(texts, stop.Token).WaitAsync(stop.Token) is { } vectors)
                    return [.. pairs.Select(pair => calibration.Between(vectors[texts.IndexOf(pair.Known)], vectors[texts.IndexOf(pair.Asked)]))];
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The answer must not wait any longer.
        }
        return [];
    }

    /// <summary>It goes on after the request that began it, but later requests do not wait for a slow one.</summary>
    private Task<Calibration?> CalibrationOf(VectorModel model)
    {
        lock (_calibrations)
        {
            if (_calibrations.TryGetValue(model.Identity, out var known) && time.GetElapsedTime(known.Began) is var age)
            {
                if (!known.Task.IsCompleted)
                    return age < CompareTimeout ? known.Task : Task.FromResult<Calibration?>(null);
                if (known.Task is { IsCompletedSuccessfully: true, Result: not null } || age < RetryDelay)
                    return known.Task;
            }
            if (_calibrations.Count >= MaxModels)
                _calibrations.Remove(_calibrations.MinBy(pair => pair.Value.Began).Key);
            return (_calibrations[model.Identity] = (Task.Run(() => CalibrateAsync(model)), time.GetTimestamp())).Item1;
        }
    }

    private async Task<Calibration?> CalibrateAsync(VectorModel model)
    {
        using var timeout = new CancellationTokenSource(CalibrationTimeout, time);
        var vectors = new List<IReadOnlyList<float[]>>();
        // Row by row, so that users' questions get their turns in between.
        foreach (var probe in Calibration.Probes)
            if (await model.EmbedAsync(probe, timeout.Token).WaitAsync(timeout.Token) is { } row)
                vectors.Add(row);
            else
                return null;
        var calibration = Calibration.Of(vectors);
        return model.MayRefuse ? calibration : calibration with { Far = float.NegativeInfinity };
    }
}
