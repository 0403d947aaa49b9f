using System.Collections.Concurrent;
using System.IO.Pipelines;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Runner.Experts;
using Mesh.Runner.Steps;

namespace Mesh.Runner;

/// <summary>Throws while the mesh is halted or this node has lost its lease.</summary>
public delegate void HaltCheck();

/// <summary>This process's runner, for the router on its computer or the gateways that it dials. It touches only the replicas that they have named.</summary>
/// <param name="checkHalt">Null: the router runs in this process, and keeps the halts.</param>
public sealed class LocalRunner(
    ModelRunner runner, OwnProfile profile, WorkerIdentity identity, HubModels hub, Downloads downloads, TimeProvider time,
    HaltCheck? checkHalt = null) : ILocalRunner
{
    /// <summary>Freeing a model waits for its running decode.</summary>
    private static readonly TimeSpan WantTimeout = TimeSpan.FromSeconds(10);

    private static readonly PipeOptions Pipes =
        new(pauseWriterThreshold: 1 << 20, resumeWriterThreshold: 1 << 19, useSynchronizationContext: false);

    private readonly ConcurrentDictionary<ExpertId, ExpertSpec> _specs = [];

    public Task<WorkerProfile> ProfileAsync(CancellationToken cancellationToken) => profile.ReadAsync(_specs.Keys);

    public Task<RunnerNews> FollowAsync(NewsQuery query, CancellationToken cancellationToken) =>
        CallAsync(default, () => profile.FollowAsync(query, cancellationToken), cancellationToken);

    public Task<ExpertStatus> WantAsync(ReplicaId replica, Wanted wanted, ExpertSpec? spec, CancellationToken cancellationToken) =>
        CallAsync(replica, async () => Note(replica.Name, wanted, spec) is { } known
            ? identity.Stamp(await runner.WantAsync(wanted, known).WaitAsync(WantTimeout, time, cancellationToken))
            : new() { Id = replica.Name, State = ExpertState.Unknown, Worker = identity.Name }, cancellationToken);

    public Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken) => CallAsync(replica, async () =>
    {
        checkHalt?.Invoke();
        var expert = Find(replica);
        await expert.Loading;
        var vectors = await expert.EmbedAsync(texts, cancellationToken);
        // What was computed while the mesh was being halted is not told.
        checkHalt?.Invoke();
        return vectors;
    }, cancellationToken);

    public Task<string> IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        HashAsync(replica, runner.IdentifyAsync, cancellationToken);

    public Task<string> DigestAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        HashAsync(replica, runner.DigestAsync, cancellationToken);

    public Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken) =>
        CallAsync(replica, () => runner.TokenizerAsync(Find(replica).Spec, offset), cancellationToken);

    public Task<DownloadReport> DownloadAsync(DownloadOrder order, Action<Download> progress, CancellationToken cancellationToken) =>
        CallAsync(new(order.Spec.Id), () =>
        {
            checkHalt?.Invoke();
            return downloads.RunAsync(order, progress, cancellationToken);
        }, cancellationToken);

    public Task<int> DeletePromptsAsync(PromptDeletions deletions, CancellationToken cancellationToken) =>
        CallAsync(default, () => runner.DeletePromptsAsync(deletions, cancellationToken), cancellationToken);

    /// <summary>Makes a call that has come over a link or a tunnel. A failure is in the reply.</summary>
    public async Task<RunnerReply> AnswerAsync(RunnerCall call, Action<Download> progress, CancellationToken token)
    {
        try
        {
            return call switch
            {
                RunnerCall.Profile => new(Profile: await ProfileAsync(token)),
                RunnerCall.Follow(var query) => new(News: await FollowAsync(query, token)),
                RunnerCall.Want(var replica, var wanted, var spec) => new(Status: await WantAsync(replica, wanted, spec, token)),
                RunnerCall.Embed(var replica, var texts) => new(Bytes: await EmbedAsync(replica, texts, token)),
                RunnerCall.Identify(var replica) => new(Hash: await IdentifyAsync(replica, token)),
                RunnerCall.Digest(var replica) => new(Hash: await DigestAsync(replica, token)),
                RunnerCall.Tokenizer(var replica, var offset) => new(Bytes: await TokenizerAsync(replica, offset, token)),
                RunnerCall.DownloadFiles(var order) => new(Report: await DownloadAsync(order, progress, token)),
                RunnerCall.DeletePrompts(var deletions) => new(Count: await DeletePromptsAsync(deletions, token)),
                _ => new(Fault: "The runner has no such call."),
            };
        }
        catch (ExpertUnreachableException fault)
        {
            return new(Fault: fault.Reason);
        }
    }

    /// <summary>The frames go through memory. Nothing is signed, since the router and the runner are one node.</summary>
    public Task<OpenedStream> OpenStepsAsync(StreamRequest request, CancellationToken cancellationToken)
    {
        var (expert, steps, replies) = (Admit(request.Replica), new Pipe(Pipes), new Pipe(Pipes));
        // If either side fails, the router sees the replies end.
        _ = Task.WhenAll(SendAsync(), ReplyAsync());
        return Task.FromResult(new OpenedStream(replies.Reader.AsStream(), IsSigned: false, null));

        async Task SendAsync()
        {
            await using var output = steps.Writer.AsStream();
            await request.Sender.RunAsync(output, request.Stop);
        }

        async Task ReplyAsync()
        {
            await using Stream input = steps.Reader.AsStream(), output = replies.Writer.AsStream();
            await ServeAsync(new(expert, time, null, request.IdleBeats), input, output, request.Stop);
        }
    }

    /// <summary>The replica for a new stream.</summary>
    /// <exception cref="InvalidOperationException">It is not here, or the mesh is halted.</exception>
    public HostedExpert Admit(ReplicaId replica)
    {
        checkHalt?.Invoke();
        return Find(replica);
    }

    /// <inheritdoc cref="ModelRunner.ServeAsync"/>
    public async Task ServeAsync(StepStream steps, Stream input, Stream output, CancellationToken cancellationToken)
    {
        steps.Expert.CountLink(1);
        try
        {
            await runner.ServeAsync(steps, "router", input, output, cancellationToken);
        }
        finally
        {
            steps.Expert.CountLink(-1);
        }
    }

    private static async Task<T> CallAsync<T>(ReplicaId replica, Func<Task<T>> call, CancellationToken cancellationToken)
    {
        try
        {
            var result = await Task.Run(call, cancellationToken).WaitAsync(cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            return result;
        }
        catch (Exception fault)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new ExpertUnreachableException(replica.Name, fault.Message, fault);
        }
    }

    /// <returns>The specification that the order is about. Null: the router has given none.</returns>
    private ExpertSpec? Note(ExpertId replica, Wanted wanted, ExpertSpec? spec)
    {
        var known = _specs.GetValueOrDefault(replica);
        if (wanted is Wanted.Gone or Wanted.Rejected or Wanted.Elsewhere)
            _specs.TryRemove(replica, out _);
        if (spec is null || wanted is not (Wanted.Inspected or Wanted.Loaded))
            return known;
        // No specification outlives the process. So a model that needs no download counts as known, and is listed in a halted mesh too.
        if (known is null ? HubModels.IsNamed(spec) && !hub.Has(spec) : spec != known)
            checkHalt?.Invoke();
        return _specs[replica] = spec;
    }

    private HostedExpert Find(ReplicaId replica) => _specs.TryGetValue(replica.Name, out var spec)
        ? runner.Want(Wanted.Unchanged, spec)
        : throw new InvalidOperationException($"Expert '{replica}' is not on this worker.");

    private Task<string> HashAsync(ReplicaId replica, Func<ExpertSpec, Task<string>> hash, CancellationToken cancellationToken) =>
        CallAsync(replica, async () =>
        {
            if (Find(replica) is { Card: null } unread)
                await unread.Loading;
            return await hash(Find(replica).Spec) is { Length: > 0 } found ? found : throw new IOException("Its model was not read.");
        }, cancellationToken);
}
