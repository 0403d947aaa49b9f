using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner.Experts;

namespace Mesh.Splitting;

/// <summary>A split model as one expert. When its chain breaks, steps wait for the next one. That knows no sessions, and asks the router for their texts.</summary>
internal sealed class SplitBackend : ISplitBackend
{
    /// <summary>A router that dies between actor calls never releases its sessions.</summary>
    private const int MaxSessions = 4096;

    private static readonly TimeSpan DrainPollInterval = TimeSpan.FromMilliseconds(10);

    private readonly ChainSupervisor _chains;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly HashSet<SessionId> _sessions = [];
    private ModelCard _card;
    private int _steps;

    public SplitBackend(ChainSupervisor chains, TimeProvider time)
    {
        (_chains, _time, _card) = (chains, time, chains.Current.Card);
        Failed = Task.Run(() => chains.RunAsync(_stop.Token));
    }

    /// <summary>Routers connect anew when a card changes. So it follows a new chain only for another context, and only between answers.</summary>
    public ModelCard Card => _chains.Current.Card is var newest && newest.ContextLength != _card.ContextLength && ActiveSessions == 0 ? _card = newest : _card;

    public Chain Chain => _chains.Describe();

    public Task<SplitRefusedException> Failed { get; }

    public ExpertSpeed Speed => _chains.Current.Steps.Links.Sum(link => link.ComputeMilliseconds + link.LinkMilliseconds) is > 0 and var token
        ? new(1000 / token, Math.Max(_card.PromptTokensPerSecond, 1000 / token), _card.Threads)
        : new(_card.TokensPerSecond, _card.PromptTokensPerSecond, _card.Threads);

    public int ActiveSessions => _sessions.Count;

    public bool IsStepping => Volatile.Read(ref _steps) > 0;

    public long UsedBytes => Chain.Stages.Where(stage => !stage.IsJoined).Sum(stage => stage.MemoryBytes);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        lock (_sessions)
            if (_sessions.Count < MaxSessions)
                _sessions.Add(request.Session);
        Interlocked.Increment(ref _steps);
        try
        {
            while (request.Image is null && !_stop.IsCancellationRequested)
            {
                var chain = _chains.Current;
                await chain.Steps.Opened.WaitAsync(cancellationToken);
                if (await chain.Steps.StepAsync(request, reply, cancellationToken))
                    return;
                await _chains.ReplacementOf(chain).WaitAsync(_stop.Token).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
            }
            reply.Reset(request.Session, request.Turn, StepStatus.Refused);
        }
        finally
        {
            Interlocked.Decrement(ref _steps);
        }
    }

    public void Release(SessionId session)
    {
        lock (_sessions)
            _sessions.Remove(session);
        _chains.Current.Steps.Release(session);
    }

    public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) =>
        throw new ArgumentException("A model that is split over several machines gives no embeddings.");

    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        while (IsStepping)
            await Task.Delay(DrainPollInterval, _time, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await ((Task)Failed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
