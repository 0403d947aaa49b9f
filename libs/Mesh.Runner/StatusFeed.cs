using Mesh.Contracts.Experts;
using Mesh.Runner.Experts;

namespace Mesh.Runner;

/// <summary>Numbers the changes of a runner's replicas, and hands them to whoever follows. Safe for concurrent use.</summary>
/// <param name="replicas">Those that the runner has now.</param>
internal sealed class StatusFeed(Func<HostedExpert[]> replicas, TimeProvider time)
{
    /// <summary>Keeps an answer below the size that a sidecar takes.</summary>
    private const int MaxChanges = 32;

    /// <summary>Progress, speeds and sessions change all the time. So they are read at this pace, and only while there is work.</summary>
    private static readonly TimeSpan LoadingPace = TimeSpan.FromMilliseconds(250), WorkingPace = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Dictionary<ExpertId, ExpertStatus> _statuses = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>It begins at the time, so that it also rises across a restart.</summary>
    private long _revision = time.GetUtcNow().UtcTicks;

    public void OnChanged() => Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Completes when a status may have changed. Call it before you read them.</summary>
    private async Task WaitAsync(TimeSpan atMost, CancellationToken cancellationToken)
    {
        var (changed, all) = (Volatile.Read(ref _changed).Task, replicas());
        var pace = all.Any(one => !one.Loading.IsCompleted) ? LoadingPace : all.Any(one => one.IsActive) ? WorkingPace : atMost;
        await changed.WaitAsync(pace < atMost ? pace : atMost, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <param name="find">Is called under the lock, so that an older status never gets a higher revision.</param>
    public ExpertStatus? Read(Func<HostedExpert?> find)
    {
        lock (_gate)
        {
            var (before, status) = (_revision, find() is { } replica ? _statuses[replica.Spec.Id] = Number(replica) : null);
            if (_revision != before)
                OnChanged();
            return status;
        }
    }

    public async Task<RunnerNews> FollowAsync(long revision, TimeSpan wait, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); ;)
        {
            var left = wait - time.GetElapsedTime(began);
            var (changed, news) = (left.TotalMilliseconds >= 1 ? WaitAsync(left, cancellationToken) : null, Since(revision));
            if (news.Revision != revision || changed is null || cancellationToken.IsCancellationRequested)
                return news;
            await changed;
        }
    }

    private RunnerNews Since(long revision)
    {
        lock (_gate)
        {
            (var before, _statuses) = (_statuses, replicas().Where(one => !one.IsLeaving).ToDictionary(one => one.Spec.Id, Number));
            if (!before.Keys.All(_statuses.ContainsKey))
                _revision++;
            // A revision that is still to come is of an earlier run, whose clock was ahead.
            var changed = _statuses.Values.Where(status => status.Revision > revision || revision > _revision).ToList();
            changed.Sort((a, b) => a.Revision.CompareTo(b.Revision));
            return new(changed.Count > MaxChanges ? changed[MaxChanges - 1].Revision : _revision, [.. changed.Take(MaxChanges)], [.. _statuses.Keys]);
        }
    }

    private ExpertStatus Number(HostedExpert replica)
    {
        var (status, known) = (replica.Describe(), _statuses.GetValueOrDefault(replica.Spec.Id));
        return known is not null && status with { Revision = known.Revision } == known ? known : status with { Revision = ++_revision };
    }
}
