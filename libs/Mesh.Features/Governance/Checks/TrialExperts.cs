using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Timing;
using Mesh.Features.Governance.Routing;
using Mesh.Pools.Experts;

namespace Mesh.Features.Governance.Checks;

/// <summary>Gives the mesh an expert that only a check can ask, for as long as the check runs. Safe for concurrent use.</summary>
public sealed class TrialExperts(ExpertDirectory experts, PoolGovernance governance, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan HeaderTimeout = TimeSpan.FromMinutes(5), DownloadTimeout = TimeSpan.FromHours(6);

    private readonly SemaphoreSlim _turns = new(1);
    private IReadOnlyList<ExpertSpec> _specs = [];

    /// <summary>A second expert like this one, which can run beside it. Its name is random, because routers share their workers.</summary>
    /// <param name="tuning">In place of the voted one. Where the copy runs, and for how long, is left to the mesh.</param>
    public static ExpertSpec CopyOf(ExpertSpec spec, ModelTuning? tuning)
    {
        var id = ExpertId.Parse($"check-{RandomNumberGenerator.GetHexString(8, lowercase: true)}");
        return spec with
        {
            Id = id,
            GivenName = null,
            Aliases = [],
            Examples = null,
            KeepAlive = null,
            Tuning = new(id) { ContextLength = tuning?.ContextLength, CacheType = tuning?.CacheType },
        };
    }

    /// <summary>Adds the expert, waits for its header, runs <paramref name="work"/>, and removes the expert again.</summary>
    /// <param name="onProgress">Gets a sentence for people.</param>
    /// <exception cref="ApiException">Unavailable: the header did not come, another check has the name, or the mesh is halted.</exception>
    public async Task WithAsync(ExpertSpec spec, Func<Task> work, Action<string> onProgress, CancellationToken cancellationToken)
    {
        var isAdded = false;
        try
        {
            await ChangeAsync(specs => (isAdded = specs.All(other => other.Id != spec.Id)) ? [.. specs, spec] : specs);
            if (!isAdded)
                throw ApiErrors.NoExperts($"Another check is trying an expert named '{spec.Id}'.");
            await AwaitHeaderAsync(spec.Id, onProgress, cancellationToken);
            await work();
        }
        finally
        {
            if (isAdded)
                await ChangeAsync(specs => [.. specs.Where(other => other.Id != spec.Id)]);
        }
    }

    /// <returns>Why a replica of the expert was refused, if none is ready. Otherwise null.</returns>
    public string? RefusalOf(ExpertId id)
    {
        var replicas = experts.ReplicasOf(id).Select(experts.Find).OfType<ExpertStatus>().ToList();
        return replicas.Exists(one => one.State == ExpertState.Ready) ? null
            : replicas.Find(one => one.State == ExpertState.Refused)?.Reason;
    }

    public void Dispose() => _turns.Dispose();

    /// <summary>An expert is hidden before it comes, and until it has gone. There is no token: half a change would leave one behind.</summary>
    private async Task ChangeAsync(Func<IReadOnlyList<ExpertSpec>, IReadOnlyList<ExpertSpec>> change)
    {
        await _turns.WaitAsync(CancellationToken.None);
        try
        {
            (var before, _specs) = (_specs, change(_specs));
            governance.Hide([.. before.Union(_specs).Select(spec => spec.Id)]);
            await experts.SetOnTrialAsync(_specs, CancellationToken.None);
            governance.Hide([.. _specs.Select(spec => spec.Id)]);
        }
        finally
        {
            _turns.Release();
        }
    }

    private async Task AwaitHeaderAsync(ExpertId id, Action<string> onProgress, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(HeaderTimeout, time, cancellationToken, governance.Halted);
        for (var (now, began) = (experts.Now, time.GetTimestamp()); ; now = experts.Now)
        {
            var status = now.Find(new(id))?.Status;
            if (status is { Model: not null } or { State: ExpertState.Refused })
                return;
            if (status is { IsDownloading: true, Download.Failure: null } && time.GetElapsedTime(began) < DownloadTimeout)
                deadline.Set(HeaderTimeout);
            onProgress(status is { IsDownloading: true } ? "The model is being downloaded." : "The model is being read.");
            await now.Replaced.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (deadline.Token.IsCancellationRequested)
                throw deadline.HasPassed ? ApiErrors.NoExperts($"No worker has read the model. {status?.Reason}".TrimEnd()) : ApiErrors.Halted();
        }
    }
}
