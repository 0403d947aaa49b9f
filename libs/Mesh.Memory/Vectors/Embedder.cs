namespace Mesh.Memory.Vectors;

/// <summary>One model in use. After a failure it is left alone for a while, so that questions do not wait for it again and again. Safe for concurrent use.</summary>
internal sealed class Embedder(VectorModel model, TimeProvider time)
{
    /// <summary>Small, so that users' questions get their turns in between.</summary>
    public const int BatchSize = 8;

    public static readonly TimeSpan BatchTimeout = TimeSpan.FromMinutes(1), RetryDelay = TimeSpan.FromSeconds(10);

    /// <summary>Questions wait for a calibration only while it is this young.</summary>
    public static readonly TimeSpan CalibrationWait = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private Task<Calibration?>? _calibration;
    private long? _began, _failed;
    private int _width;

    public string Identity => model.Identity;

    public RecentVectors Recent { get; } = new();

    /// <summary>Null while the model cannot be used. The work goes on after the request that began it.</summary>
    public Task<Calibration?> CalibrateAsync()
    {
        lock (_gate)
        {
            _began ??= time.GetTimestamp();
            if (_failed is { } failed && time.GetElapsedTime(failed) < RetryDelay)
                return Task.FromResult<Calibration?>(null);
            if (_calibration is null or { IsCompletedSuccessfully: true, Result: null })
                _calibration = Task.Run(ReadSampleAsync);
            return _calibration.IsCompleted || time.GetElapsedTime(_began.Value) < CalibrationWait ? _calibration : Task.FromResult<Calibration?>(null);
        }
    }

    /// <returns>Null if the model fails or is too slow.</returns>
    public async Task<Embedding[]?> EmbedAsync(IReadOnlyList<string> texts, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            if (await model.EmbedAsync(texts, stop.Token).WaitAsync(stop.Token) is { } vectors && vectors.Count == texts.Count && vectors.All(IsValid))
                return [.. vectors.Select(vector => new Embedding(vector))];
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // It counts as a failure.
        }
        lock (_gate)
            _failed = time.GetTimestamp();
        return null;
    }

    private bool IsValid(float[] vector) => vector.Length is > 0 and <= Embedding.MaxWidth && Array.TrueForAll(vector, float.IsFinite)
        && (Interlocked.CompareExchange(ref _width, vector.Length, 0) == 0 || _width == vector.Length);

    private async Task<Calibration?> ReadSampleAsync()
    {
        var all = new Dictionary<string, Embedding>();
        foreach (var texts in Calibration.Texts.Chunk(BatchSize))
        {
            if (await EmbedAsync(texts, BatchTimeout, CancellationToken.None) is not { } vectors)
                return null;
            foreach (var (text, vector) in texts.Zip(vectors))
                all[text] = vector;
        }
        return new(all);
    }
}
