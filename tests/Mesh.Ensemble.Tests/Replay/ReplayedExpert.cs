using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;
using Mesh.Simulation.Time;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.Replay;

/// <summary>
/// An expert on the router's machine that writes recorded answers on a fake clock. As a runner does, it decodes the steps of all sessions
/// in one batch, computes ahead on credit, and sends those replies in bursts. Its times are noisy. A prompt takes as long as one token.
/// </summary>
internal sealed class ReplayedExpert(BatchTimes times) : IExpertChannel
{
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(1), Burst = TimeSpan.FromMilliseconds(75);

    private readonly VirtualTime _time = new(1);
    private readonly Dictionary<SessionId, Answer> _answers = [];
    private readonly List<RecordedCall> _expected = [];
    private bool _isDecoding;
    private TimeSpan _sentAt;

    public ExpertId Expert { get; } = ExpertId.Parse("replayed");

    public bool Streams => true;

    /// <summary>Each user makes all calls, and begins at another one. Every answer must be the recorded one.</summary>
    /// <returns>The time until the last user has ended.</returns>
    public TimeSpan Replay(RecordedCall[] calls, int users, EnsembleOptions options)
    {
        var card = new ToyExpert(Expert, new(3, 1)).Card with
        {
            VocabularySize = RecordedSessions.Vocabulary,
            ContextLength = 1 << 17,
            TokensPerSecond = (float)(1 / times.For(1).TotalSeconds),
            MaxCredit = StepLimits.Credit,
        };
        var pool = new SimulatedPool(new ExpertPeer(card, this) { Standing = new() { IsOwn = true } });
        var loop = new EnsembleTokenLoop(pool, options, _time, NullLogger<EnsembleTokenLoop>.Instance);
        _time.Run(() => Task.WhenAll(Enumerable.Range(0, users).Select(async user =>
        {
            for (var i = 0; i < calls.Length; i++)
                await AskAsync(loop, calls[(i + user * calls.Length / users) % calls.Length]);
        })), mostEvents: long.MaxValue);
        return _time.Elapsed;
    }

    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        var end = request.Position + request.TokenCount;
        if (!_answers.TryGetValue(request.Session, out var answer))
        {
            var call = _expected.Find(call => request.Tokens.SequenceEqual(call.Text.AsSpan(0, call.PromptLength)))!;
            _expected.Remove(call);
            answer = _answers[request.Session] = new(call.Text);
        }
        var isAhead = answer.IsStream && request is { TokenCount: 1, Continuation: 1 } && (end <= answer.Limit || request.Credit > 0);
        if (isAhead)
            answer.Limit = Math.Max(answer.Limit, end + request.Credit);
        else
        {
            Assert.True(answer.Rows == 0, "A step has come while the expert computes ahead.");
            await Task.Delay(RoundTrip, _time, cancellationToken);
            (answer.IsStream, answer.Limit, answer.Start) = (request.Credit > 0, end + request.Credit, end);
            (answer.Computed, answer.Sent) = (end - 1, end - 1);
            Enqueue(answer, request.Position == 0 ? 1 : request.TokenCount);
        }
        GoAhead(answer);
        while (answer.Sent < end)
            await (answer.Arrived = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        reply.Reset(request.Session, request.Turn);
        for (var position = end - request.Drafts; position <= end; position++)
            reply.AddDistribution().Add(answer.Text[Math.Min(position, answer.Text.Length - 1)], 0);
        if (request.Continuation > 0 && end < answer.Text.Length - 1)
            reply.AddContinuation(answer.Text[end]);
        (reply.ComputeMicroseconds, reply.WasAhead) = ((uint)answer.Took.TotalMicroseconds, isAhead);
        reply.Credit = reply.NextToken is null ? 0 : answer.Limit - end;
    }

    public void Release(SessionId session) => _answers.Remove(session);

    private async Task AskAsync(EnsembleTokenLoop loop, RecordedCall call)
    {
        _expected.Add(call);
        var request = new GenerationRequest
        {
            Prompt = call.Text.AsMemory(0, call.PromptLength),
            EndTokens = new HashSet<int> { RecordedSessions.End },
            MaxTokens = call.Text.Length,
        };
        Assert.Equal(call.Text[call.PromptLength..], await loop.RunAsync(request).Select(next => next.Token).ToArrayAsync());
    }

    private void GoAhead(Answer answer)
    {
        if (answer.Rows == 0 && answer.Computed < Math.Min(answer.Limit, answer.Text.Length - 1))
            Enqueue(answer, rows: 1);
    }

    private void Enqueue(Answer answer, int rows)
    {
        (answer.Rows, answer.Enqueued) = (rows, _time.Elapsed);
        _time.After(TimeSpan.Zero, Decode);
        // A session that does not come has ended.
        if (_answers.Count > 1)
            _time.After(3 * RoundTrip, Decode);
    }

    /// <summary>It waits briefly for the sessions that it has just answered.</summary>
    private void Decode()
    {
        if (_isDecoding)
            return;
        Answer[] batch = [.. _answers.Values.Where(answer => answer.Rows > 0)];
        if (batch.Length == 0 || (batch.Length < _answers.Count && batch.All(answer => _time.Elapsed < answer.Enqueued + 3 * RoundTrip)))
            return;
        _isDecoding = true;
        _time.After(times.For(batch.Sum(answer => answer.Rows)) * (0.9 + 0.2 * _time.Random.NextDouble()), () =>
        {
            _isDecoding = false;
            foreach (var answer in batch)
                OnDecoded(answer);
            _time.After(3 * RoundTrip, Decode);
        });
    }

    private void OnDecoded(Answer answer)
    {
        (answer.Rows, answer.Took) = (0, _time.Elapsed - answer.Enqueued);
        answer.Computed++;
        GoAhead(answer);
        if (answer.Rows > 0 && answer.Computed > answer.Start && 3 * (answer.Computed - answer.Sent) < answer.Limit - answer.Computed
            && _time.Elapsed - _sentAt + answer.Took < Burst)
            return;
        _sentAt = _time.Elapsed;
        foreach (var other in _answers.Values)
        {
            other.Sent = other.Computed;
            other.Arrived?.TrySetResult();
        }
    }

    private sealed class Answer(int[] text)
    {
        /// <summary>Lengths of the text: behind the last step that was sent, the last decode, the last reply that left, and the credit.</summary>
        public int Start, Computed, Sent, Limit;

        /// <summary>That wait for a batch, or are in one.</summary>
        public int Rows;

        public bool IsStream;
        public TimeSpan Enqueued, Took;
        public TaskCompletionSource? Arrived;

        public int[] Text => text;
    }
}
