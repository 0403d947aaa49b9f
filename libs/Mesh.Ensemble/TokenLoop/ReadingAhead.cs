using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>One prompt that is read ahead. It chooses experts and replicas as a session does, and leaves the notes by which its question finds them.</summary>
internal sealed class ReadingAhead(EnsembleTokenLoop loop, GenerationRequest request, Func<IReadOnlyList<ExpertPeer>, PromptProgress, bool> goesOn)
{
    private readonly SessionRouting _routing = new(loop, request);
    private readonly SessionText _text = new(request.Prompt.Span, request.Vocabulary);
    private readonly List<Reader> _readers = [];
    private readonly Signal _signal = new();
    private readonly long _began = loop.Time.GetTimestamp();

    private PromptProgress Progress => new(
        _text.Count, _readers.Min(reader => reader.Cached), _readers.Min(reader => reader.Processed), loop.Time.GetElapsedTime(_began));

    /// <inheritdoc cref="IPromptReader.ReadAheadAsync"/>
    public async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        var choice = new ReplicaChoice(loop, _text, request.MaxTokens, spread: null, request.Scope);
        Choose(choice);
        var replicas = _readers.ConvertAll(reader => reader.Peer);
        if (!goesOn(replicas, Progress))
            return false;
        // Now, because the question may come before the end.
        replicas.ForEach(choice.Remember);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var steps = _readers.ConvertAll(reader => ReadAsync(reader, stop.Token));
        var all = Task.WhenAll(steps);
        all.GetAwaiter().UnsafeOnCompleted(_signal.Set);
        while (!all.IsCompleted)
        {
            await _signal.WaitAsync();
            if (!all.IsCompleted && !goesOn(replicas, Progress))
                await stop.CancelAsync();
        }
        goesOn(replicas, Progress);
        cancellationToken.ThrowIfCancellationRequested();
        return Array.TrueForAll(await all, isRead => isRead);
    }

    private void Choose(ReplicaChoice choice)
    {
        var experts = _routing.Filter.Among(PeerIndex.Of(loop.Pool.Peers))
            .Select(all => Array.FindAll(all, peer => _routing.Admits(peer) && peer is { IsUntrusted: false, Card.LacksPromptCache: false }))
            .Where(replicas => replicas.Length > 0).ToList();
        if (experts.Count == 0)
            throw new NoExpertException("To read ahead, the model must be ready on a trusted machine, and have a prompt cache.");
        var panel = new Panel(loop.Rotation, request, _routing);
        foreach (var (replicas, _) in panel.Choose(experts, Math.Max(_routing.Options.MaxReaders, _routing.Options.K)))
        {
            var translation = _routing.PromptOf(replicas[0]);
            _text.ShareFrom(translation?.SharedFrom ?? 0);
            if (choice.Best(replicas, Math.Max(0, translation?.Excess ?? 0), loop.Time.GetElapsedTime(0).Ticks) is { } peer)
                _readers.Add(new(peer, translation));
        }
        if (_readers.Count == 0)
            throw new ContextLengthException(_text.Count, experts.Max(replicas => replicas[0].Card.ContextLength));
    }

    private async Task<bool> ReadAsync(Reader reader, CancellationToken cancellationToken)
    {
        var (peer, step, reply) = (reader.Peer, new StepRequest(), new StepReply());
        step.Reset(SessionId.New(), turn: 1, position: 0);
        step.Append(request.Prompt.Span);
        step.Scope = request.Scope;
        // The gate of a mix will ask for these scores, and a cached token without its score is read again.
        step.Scores = _readers.Count > 1 ? Math.Min(_routing.Gate.Memory, _text.Count - _text.SharedFrom) : 0;
        step.OnProgress = report => OnProgress(reader, report.Cached - reader.Excess, report.Processed - reader.Excess);
        var channel = request.Images.Count > 0 ? new ImageChannel(peer.Channel, request.Images) : peer.Channel;
        try
        {
            await (reader.Translation?.StepAsync(channel, step, reply, hasSlid: false, cancellationToken) ?? channel.StepAsync(step, reply, cancellationToken));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or OperationCanceledException)
        {
            throw new NoExpertException($"Expert '{peer.Id}' cannot be reached.");
        }
        finally
        {
            peer.Channel.Release(step.Session);
        }
        if (reply.Status == StepStatus.Failed)
            throw new NoExpertException($"Expert '{peer.Id}' failed to read the prompt.");
        if (reply.Status == StepStatus.Ok)
            OnProgress(reader, reply.Cached, _text.Count);
        return reply.Status == StepStatus.Ok;
    }

    private void OnProgress(Reader reader, int cached, int processed)
    {
        reader.Processed = Math.Clamp(processed, reader.Processed, _text.Count);
        reader.Cached = Math.Clamp(cached, 0, reader.Processed);
        _signal.Set();
    }

    private sealed record Reader(ExpertPeer Peer, Translation? Translation)
    {
        public volatile int Cached, Processed;

        public int Excess => Translation?.Excess ?? 0;
    }
}
