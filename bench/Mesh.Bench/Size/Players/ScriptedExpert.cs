using System.Diagnostics;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner.Experts;

namespace Mesh.Bench.Size.Players;

/// <summary>
/// A model without weights, and its loader. The next token follows from the last one, the same way for every expert: no gate can tell them apart, and no session
/// needs a cache. It never ends an answer.
/// </summary>
/// <param name="step">What a step takes. Steps wait for each other.</param>
/// <param name="onPrompt">Gets a hash of the beginning of each prompt that it reads.</param>
internal sealed class ScriptedExpert(ModelCard card, TimeSpan step, Action<ulong> onPrompt) : IExpertLoader, IExpertBackend
{
    private const int Listed = 16, Beginning = 12;
    private const float Tail = 0.001f, Other = 0.002f;
    private static readonly float LogOther = MathF.Log(Other), LogFirst = MathF.Log(1 - Tail - (Listed - 1) * Other);
    private readonly Lock _gate = new();
    private readonly HashSet<SessionId> _sessions = [];
    private readonly long _born = Stopwatch.GetTimestamp();
    private TimeSpan _busyUntil;
    private long _steps;

    public ModelCard Card { get; private set; } = card;

    public ExpertSpeed Speed { get; } = new(step > TimeSpan.Zero ? (float)(1 / step.TotalSeconds) : 2000, 100_000, 1);

    public long Steps => Interlocked.Read(ref _steps);

    public int ActiveSessions
    {
        get
        {
            lock (_gate)
                return _sessions.Count;
        }
    }

    public ModelCard Inspect(ExpertSpec spec, long mostBytes) => Card = Card with
    {
        Name = spec.Id.Value,
        ModelPath = spec.ModelPath,
        Weights = Card.Weights! with { Id = Mesh.Platform.Catalog.FileStamp.Of(spec.ModelPath).Id },
        TokensPerSecond = Speed.TokensPerSecond,
        PromptTokensPerSecond = Speed.PromptTokensPerSecond,
    };

    public Task<IExpertBackend> LoadAsync(ExpertSpec spec, long mostBytes, IProgress<float> progress, CancellationToken cancellationToken) => Task.FromResult<IExpertBackend>(this);

    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _steps);
        var tokens = request.Tokens;
        if (request.Position == 0)
            onPrompt(tokens[..Math.Min(Beginning, tokens.Length)].ToArray().Aggregate(PromptMarks.Empty, PromptMarks.Add));
        reply.Reset(request.Session, request.Turn);
        for (var i = Math.Max(1, tokens.Length - request.Scores); i < tokens.Length; i++)
            reply.AddScore((tokens[i] - After(tokens[i - 1])) switch { 0 => LogFirst, > 0 and < Listed => LogOther, _ => MathF.Log(Tail / (Card.VocabularySize - Listed)) });
        foreach (var token in tokens[^(request.Drafts + 1)..])
        {
            var distribution = reply.AddDistribution();
            for (var i = 0; i < Listed; i++)
                distribution.Add(After(token) + i, i == 0 ? LogFirst : LogOther);
            distribution.Tail = Tail;
        }
        TimeSpan wait;
        lock (_gate)
        {
            _sessions.Add(request.Session);
            var now = Stopwatch.GetElapsedTime(_born);
            _busyUntil = (_busyUntil > now ? _busyUntil : now) + step;
            wait = _busyUntil - now;
        }
        reply.ComputeMicroseconds = (uint)wait.TotalMicroseconds;
        return new(Task.Delay(wait, cancellationToken));
    }

    public void Release(SessionId session)
    {
        lock (_gate)
            _sessions.Remove(session);
    }

    public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => throw new ArgumentException("A scripted expert has no embeddings.");

    public Task DrainAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync() => default;

    /// <summary>From the third quarter of the vocabulary, where neither special tokens nor single bytes are.</summary>
    private int After(int token) => Card.VocabularySize / 2 + (int)((token * 37L + 11) % (Card.VocabularySize / 4));
}
