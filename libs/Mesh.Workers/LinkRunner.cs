using System.Collections.Concurrent;
using System.Net.Sockets;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Contracts.Timing;

namespace Mesh.Workers;

/// <summary>The runner in a child of <c>mesh serve</c>. Each running call has a <see cref="RunnerLink"/> to itself.</summary>
/// <param name="timeout">How long the child may be silent in a call. It includes the wait for a child that starts.</param>
public sealed class LinkRunner(int port, string token, TimeSpan timeout, TimeProvider time) : ILocalRunner, IDisposable
{
    private static readonly TimeSpan DialPause = TimeSpan.FromMilliseconds(25);

    private readonly ConcurrentStack<RunnerLink> _idle = [];

    public async Task<WorkerProfile> ProfileAsync(CancellationToken cancellationToken) =>
        (await AskAsync(default, new RunnerCall.Profile(), cancellationToken)).Profile!;

    public async Task<RunnerNews> FollowAsync(NewsQuery query, CancellationToken cancellationToken) =>
        (await AskAsync(default, new RunnerCall.Follow(query), cancellationToken)).News!;

    public async Task<ExpertStatus> WantAsync(ReplicaId replica, Wanted wanted, ExpertSpec? spec, CancellationToken cancellationToken) =>
        (await AskAsync(replica, new RunnerCall.Want(replica, wanted, spec), cancellationToken)).Status!;

    public async Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken) =>
        (await AskAsync(replica, new RunnerCall.Embed(replica, texts), cancellationToken)).Bytes!;

    public async Task<string> IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        (await AskAsync(replica, new RunnerCall.Identify(replica), cancellationToken)).Hash!;

    public async Task<string> DigestAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        (await AskAsync(replica, new RunnerCall.Digest(replica), cancellationToken)).Hash!;

    public async Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken) =>
        (await AskAsync(replica, new RunnerCall.Tokenizer(replica, offset), cancellationToken)).Bytes!;

    public async Task<DownloadReport> DownloadAsync(DownloadOrder order, Action<Download> progress, CancellationToken cancellationToken) =>
        (await AskAsync(new(order.Spec.Id), new RunnerCall.DownloadFiles(order), cancellationToken, progress)).Report!;

    public async Task<int> DeletePromptsAsync(PromptDeletions deletions, CancellationToken cancellationToken) =>
        (await AskAsync(default, new RunnerCall.DeletePrompts(deletions), cancellationToken)).Count ?? 0;

    public async Task<OpenedStream> OpenStepsAsync(StreamRequest request, CancellationToken cancellationToken)
    {
        var call = new RunnerCall.OpenSteps(request.Replica, request.IdleBeats, request.Signs);
        var (_, link) = await CallAsync(request.Replica, call, null, cancellationToken);
        // If the link breaks, its reader says so.
        _ = SendAsync();
        return new(link.Stream, request.Signs, link);

        async Task SendAsync()
        {
            await request.Sender.RunAsync(link.Stream, request.Stop);
            link.Stream.Socket.Shutdown(SocketShutdown.Send);
        }
    }

    public void Dispose()
    {
        foreach (var link in _idle)
            link.Dispose();
    }

    private async Task<RunnerReply> AskAsync(
        ReplicaId replica, RunnerCall call, CancellationToken cancellationToken, Action<Download>? progress = null)
    {
        var (reply, link) = await CallAsync(replica, call, progress, cancellationToken);
        _idle.Push(link);
        return reply;
    }

    private async Task<(RunnerReply, RunnerLink)> CallAsync(
        ReplicaId replica, RunnerCall call, Action<Download>? progress, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(call is RunnerCall.Follow follow ? timeout + follow.Query.Wait : timeout, time, cancellationToken);
        RunnerLink? link = null;
        try
        {
            link = await TakeLinkAsync(waits: call is not RunnerCall.Follow, deadline.Token);
            await link.WriteAsync(call, deadline.Token);
            for (; ; deadline.Set(timeout))
            {
                var reply = await link.ReadAsync<RunnerReply>(deadline.Token);
                if (!reply.IsHeartbeat)
                    return reply.Fault is null ? (reply, link) : throw new IOException(reply.Fault);
                if (reply.Progress is { } now)
                    progress?.Invoke(now);
            }
        }
        catch (Exception fault) when (fault is IOException or SocketException or OperationCanceledException)
        {
            link?.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw new ExpertUnreachableException(replica.Name, fault is EndOfStreamException ? "Its worker has ended."
                : deadline.HasPassed ? $"Its worker did not answer within {timeout.TotalSeconds:0.#} s." : fault.Message, fault);
        }
    }

    private async Task<RunnerLink> TakeLinkAsync(bool waits, CancellationToken cancellationToken)
    {
        // An idle link has something to read only if its child has died.
        for (; _idle.TryPop(out var idle); idle.Dispose())
            if (!idle.Stream.Socket.Poll(0, SelectMode.SelectRead))
                return idle;
        while (true)
            try
            {
                return await RunnerLink.DialAsync(port, token, cancellationToken);
            }
            catch (SocketException) when (waits)
            {
                await Task.Delay(DialPause, time, cancellationToken);
            }
    }
}
