using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;

namespace Router.Api.Workers;

/// <summary>
/// The <see cref="ModelCard.Digest"/> of the experts on the mesh's workers. A worker has to read its whole file for it, so it is asked only when a joined machine
/// brings a model that looks the same. Safe for concurrent use.
/// </summary>
/// <param name="changed">Is called when <see cref="Of"/> has news.</param>
internal sealed class OwnDigests(IExpertActors actors, TimeProvider time, Action changed)
{
    /// <summary>A worker of an earlier release never tells. One that is only away is asked again.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5), MaxPause = TimeSpan.FromMinutes(1);

    private readonly Dictionary<ExpertSupervisor, Reading> _readings = [];

    /// <summary>Begins to ask, once for each file. An expert that moves keeps the digest that it had meanwhile.</summary>
    /// <returns>Null while it is being read; empty if the worker does not tell.</returns>
    public string? Of(ExpertSupervisor expert, ModelCard card) => ReadingOf(expert, card).Digest;

    /// <summary>Completes when the first attempt has ended and <c>changed</c> was called.</summary>
    public Task WaitAsync(ExpertSupervisor expert, ModelCard card) => ReadingOf(expert, card).Tried.Task;

    /// <summary>Stops asking about all others.</summary>
    public void KeepOnly(IReadOnlySet<ExpertSupervisor> experts)
    {
        lock (_readings)
            foreach (var (expert, reading) in _readings.Where(known => !experts.Contains(known.Key)).ToArray())
            {
                _readings.Remove(expert);
                _ = reading.Stop.CancelAsync();
            }
    }

    private Reading ReadingOf(ExpertSupervisor expert, ModelCard card)
    {
        lock (_readings)
        {
            if (_readings.TryGetValue(expert, out var known) && known.File == card.Weights?.Id)
                return known;
            _ = known?.Stop.CancelAsync();
            var reading = _readings[expert] = new(card.Weights?.Id) { Digest = known?.Digest };
            _ = Task.Run(() => Backoff.UntilAsync(() => TryAsync(expert.Replica, reading), MaxPause, time, reading.Stop.Token));
            return reading;
        }
    }

    private async Task<bool> TryAsync(ReplicaId replica, Reading reading)
    {
        var stop = reading.Stop.Token;
        try
        {
            reading.Digest = await PatientCall.AskAsync(async () => await actors.DigestAsync(replica, stop) is { Length: > 0 } digest ? digest : null, Grace, time, stop);
            return true;
        }
        catch (ExpertUnreachableException)
        {
            reading.Digest ??= "";
            return false;
        }
        finally
        {
            changed();
            reading.Tried.TrySetResult();
        }
    }

    /// <param name="file">See <see cref="WeightsFile.Id"/>.</param>
    private sealed class Reading(string? file)
    {
        private volatile string? _digest;

        public string? File => file;

        public string? Digest { get => _digest; set => _digest = value; }

        /// <summary>It has no timer and no wait handle, so there is nothing to dispose.</summary>
        public CancellationTokenSource Stop { get; } = new();

        public TaskCompletionSource Tried { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
