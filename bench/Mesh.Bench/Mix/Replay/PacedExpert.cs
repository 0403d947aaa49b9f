using System.Collections.Concurrent;
using Mesh.Bench.Distance;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner.Experts;

namespace Mesh.Bench.Mix.Replay;

/// <summary>Replays a model at a fixed speed, without using a core. Steps wait for each other.</summary>
internal sealed class PacedExpert(RecordedModel model, TimeSpan decode, IReadOnlySet<int> endTokens) : IExpertBackend
{
    /// <summary>What each further row of a batch adds, as a share of a decode.</summary>
    public const double RowShare = 0.15;

    private readonly ConcurrentDictionary<SessionId, ReplayedSession> _sessions = [];
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Pacer _pacer = new();

    public ModelCard Card { get; } = model.Card with
    {
        ModelPath = ModelSource.OnMachine(model.Card.Name).ModelPath,
        MemoryBytes = 1,
        Weights = null,
        TokensPerSecond = (float)(1 / decode.TotalSeconds),
        PromptTokensPerSecond = (float)(1 / (RowShare * decode.TotalSeconds)),
    };

    public int ActiveSessions => _sessions.Count;

    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        var cameAt = Pacer.Now;
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var (begunAt, session) = (Pacer.Now, _sessions.GetOrAdd(request.Session, _ => new(model.Recording, endTokens)));
            var cost = session.Answer(request, reply);
            try
            {
                await _pacer.WaitAsync(begunAt, decode * (cost.Decodes + RowShare * (cost.Rows - cost.Decodes)), cancellationToken);
            }
            catch (OperationCanceledException)
            {
                session.Cut(cost.From);
                throw;
            }
            reply.ComputeMicroseconds = (uint)(Pacer.Now - cameAt).TotalMicroseconds;
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Release(SessionId session) => _sessions.TryRemove(session, out _);

    public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) =>
        throw new ArgumentException("A paced expert has no embeddings.");

    public Task DrainAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync() => default;
}

/// <summary>Gives a worker the paced experts that were put here under their names.</summary>
internal sealed class PacedLoader : IExpertLoader
{
    public ConcurrentDictionary<ExpertId, PacedExpert> Experts { get; } = [];

    public ModelCard Inspect(ExpertSpec spec, long mostBytes) => Experts[spec.Id].Card;

    public Task<IExpertBackend> LoadAsync(ExpertSpec spec, long mostBytes, IProgress<float> progress, CancellationToken cancellationToken) =>
        Task.FromResult<IExpertBackend>(Experts[spec.Id]);
}
