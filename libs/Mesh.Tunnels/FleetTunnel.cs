using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;

namespace Mesh.Tunnels;

/// <summary>The connection that a fleet's worker has dialled. It carries the calls of its runner and the streams of its replicas. Safe for concurrent use.</summary>
/// <param name="isAdmitted">Whether the key that it has dialled with still holds.</param>
public sealed class FleetTunnel(FleetWorker worker, Func<bool> isAdmitted, Stream stream, TimeProvider time)
    : Tunnel($"the worker '{worker.Name}'", stream, MaxCallBytes, time)
{
    /// <summary>Takes a <see cref="RunnerCall"/>, and answers with a <see cref="RunnerReply"/>.</summary>
    public const string CallPath = "/runner";

    public const int MaxCallBytes = 64 << 20;

    /// <summary>A worker answers the question for news within the first, or it is cut off after both.</summary>
    public static readonly TimeSpan NewsWait = TimeSpan.FromSeconds(5), CallTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Each change makes every router ask, so those that come in a burst are told together.</summary>
    private static readonly TimeSpan NewsPause = TimeSpan.FromMilliseconds(20);

    /// <summary>Of the replicas that routers have named here.</summary>
    private readonly Dictionary<ExpertId, ExpertStatus> _statuses = [];

    public FleetWorker Worker => worker;

    public bool IsAdmitted => isAdmitted();

    /// <exception cref="InvalidOperationException">The work has failed, or the worker does not answer.</exception>
    public async Task<RunnerReply> CallAsync(RunnerCall call, TimeSpan timeout)
    {
        try
        {
            var answer = await AskAsync(CallPath, JsonSerializer.SerializeToUtf8Bytes(call, RunnerJson.Default.RunnerCall), timeout, CancellationToken.None);
            var reply = JsonSerializer.Deserialize(answer, RunnerJson.Default.RunnerReply) ?? throw new JsonException("Its answer is null.");
            return reply.Fault is { } reason ? throw new InvalidOperationException(reason) : reply;
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException or IOException or JsonException or ObjectDisposedException)
        {
            if (fault is HttpRequestException { InnerException: IOException })
                Close();
            throw new InvalidOperationException($"The worker '{worker.Name}' does not answer its gateway: {fault.Message}", fault);
        }
    }

    /// <summary>A status that the worker has pushed needs no call.</summary>
    /// <exception cref="InvalidOperationException">The order has failed, or the worker does not answer.</exception>
    public async Task<ExpertStatus> WantAsync(Wanted wanted, ExpertSpec spec)
    {
        lock (_statuses)
            if (wanted == Wanted.Unchanged && _statuses.TryGetValue(spec.Id, out var pushed))
                return pushed;
        var status = (await CallAsync(new RunnerCall.Want(new(spec.Id), wanted, spec), CallTimeout)).Status!;
        lock (_statuses)
        {
            if (status.State != ExpertState.Unknown)
                return Keep(status);
            _statuses.Remove(spec.Id);
            return status;
        }
    }

    /// <summary>Follows the worker until it does not answer, or the tunnel is closed.</summary>
    /// <param name="onNews">Is called after its first answer, and whenever a status has changed.</param>
    /// <returns>Why it has ended.</returns>
    public async Task<string> RunAsync(Action onNews)
    {
        try
        {
            for (long revision = 0; ; await Task.Delay(NewsPause, Time, Ended))
            {
                ExpertId[] named;
                lock (_statuses)
                    named = [.. _statuses.Keys];
                var news = (await CallAsync(new RunnerCall.Follow(new(revision, NewsWait, named)), NewsWait + CallTimeout)).News!;
                if (news.Revision == revision)
                    continue;
                revision = news.Revision;
                Take(news);
                onNews();
            }
        }
        catch (Exception fault) when (fault is InvalidOperationException or OperationCanceledException)
        {
            return fault is OperationCanceledException ? "It was closed here." : fault.GetBaseException().Message;
        }
    }

    private void Take(RunnerNews news)
    {
        lock (_statuses)
        {
            foreach (var gone in _statuses.Values.Where(status => status.Revision <= news.Revision).Select(status => status.Id).Except(news.Present).ToArray())
                _statuses.Remove(gone);
            foreach (var status in news.Changed)
                Keep(status);
        }
    }

    /// <summary>Pods on one node may share its memory, but each has GPUs of its own.</summary>
    private ExpertStatus WithOwnGpus(ExpertStatus status) =>
        status.Memory is { GpuBytes: > 0 } memory ? status with { Memory = memory with { Machine = worker.Name } } : status;

    /// <summary>The answer to an order and a pushed status may overtake each other.</summary>
    private ExpertStatus Keep(ExpertStatus status) =>
        _statuses.GetValueOrDefault(status.Id) is { } known && known.Revision > status.Revision ? known : _statuses[status.Id] = WithOwnGpus(status);
}
