using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Features.Audits;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Pools.Experts;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Mesh.Workers;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Workers.Streaming;

/// <summary>One answer over real streams, and what went over them. Each run checks the signed heads and replays the records.</summary>
internal sealed record WatchedAnswer(StreamedModel Model, GenerationRequest Request)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    public EnsembleOptions Options { get; init; } = new() { Deterministic = true };

    /// <summary>False: its channels are like the actor transport.</summary>
    public bool Streams { get; init; } = true;

    /// <summary>All time seems to be spent on the network, so every guess and draft pays.</summary>
    public bool IsFar { get; init; }

    public bool IsOwn { get; init; } = true;

    /// <summary>Its card is that of a split model.</summary>
    public bool TakesNoCredit { get; init; }

    /// <summary>Further experts, with one replica each. <see cref="Model"/> has two. They share a session, so each needs its own.</summary>
    public IReadOnlyList<StreamedModel> Others { get; init; } = [];

    /// <summary>The expert of this number, from 0, dies before its step of that number.</summary>
    public (int Expert, int Step) KillAt { get; init; } = (0, -1);

    /// <summary>The expert of this number is late now and then.</summary>
    public int Straggler { get; init; } = -1;

    /// <summary>The reader leaves after so many tokens, as at a stop string.</summary>
    public int StopAt { get; init; } = -1;

    /// <summary>The request is cancelled after so many tokens, as by a halt.</summary>
    public int CancelAt { get; init; } = -1;

    /// <summary>After so many tokens, the reader waits until the experts have used up their credit.</summary>
    public int PauseAt { get; init; } = -1;

    private IEnumerable<StreamedModel> Models => Others.Prepend(Model);

    public async Task<Seen> RunAsync()
    {
        var seen = new Seen();
        var watches = await Task.WhenAll(Models.Index().Prepend((Index: 0, Item: Model))
            .Select((expert, i) => Watch.OpenAsync(this, expert.Index, expert.Item, ExpertId.Parse($"e{i}"), seen)));
        var pool = new SimulatedPool(watches.Select(watch => new ExpertPeer(watch.Card, watch)
        {
            Id = watches.First(first => first.Number == watch.Number).Expert,
            Standing = new() { IsOwn = IsOwn },
        }));
        var loop = new EnsembleTokenLoop(pool, Options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
        using var cancel = new CancellationTokenSource();
        var request = Request with { OnCached = tokens => seen.Cached = tokens, OnDrafts = (_, right) => seen.Accepted += right };
        await Task.Run(() => ReadAsync(loop.RunAsync(request, cancel.Token), seen, cancel)).WaitAsync(Limit);
        foreach (var watch in watches)
            await watch.CloseAsync();
        await Eventually.HoldsAsync(() => Models.All(model => model.Expert.Describe().ActiveSessions == 0), "all sessions have ended");
        return seen;
    }

    private async Task ReadAsync(IAsyncEnumerable<TokenEvent> tokens, Seen seen, CancellationTokenSource cancel)
    {
        try
        {
            await foreach (var token in tokens)
            {
                seen.Tokens.Add(token);
                if (seen.Tokens.Count == PauseAt)
                    await Eventually.HoldsAsync(() => Models.All(model => !model.Expert.IsStepping), "the credit is used up");
                if (seen.Tokens.Count == CancelAt)
                    await cancel.CancelAsync();
                if (seen.Tokens.Count == StopAt)
                    return;
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
        }
    }

    internal sealed class Seen
    {
        public List<TokenEvent> Tokens { get; } = [];

        /// <summary>Steps in all, those answered ahead, and those that had another token than a streaming expert foresaw.</summary>
        public int Steps, Ahead, Corrections;

        /// <summary>Steps that were sent although the expert had foreseen them, and those that brought drafts and credit.</summary>
        public int Needless, CatchUps;

        /// <summary>Replies that asked for tokens again, or failed.</summary>
        public int Misses;

        public int Cached, Accepted, StepsOfVictim;

        /// <summary>The numbers of the experts that have answered ahead.</summary>
        public ConcurrentDictionary<int, bool> Streamers { get; } = [];

        /// <summary>Whether a step told the noise.</summary>
        public bool HadKey;

        /// <summary>Of each step with a continuation.</summary>
        public ConcurrentQueue<(int Position, int[] Tokens, int[] Continuation)> Continued { get; } = [];
    }

    private sealed class Watch(WatchedAnswer answer, int number, StreamedModel model, ExpertId replica, Seen seen) : IExpertChannel, ISessionRecords
    {
        private readonly ConcurrentDictionary<SessionId, SessionRecord> _records = [];
        private readonly TaskCompletionSource<(string Own, string Signed)> _head = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private DirectExpertChannel _channel = null!;
        private int? _foreseen;
        private bool _wasForeseen;

        public ExpertId Expert => replica;

        public int Number => number;

        public ModelCard Card { get; } =
            model.Expert.Card! with { SharesStates = false, MaxCredit = answer.TakesNoCredit ? 0 : model.Expert.Card.MaxCredit };

        public bool Streams => answer.Streams;

        public bool AreSigned { get; set; }

        public static async Task<Watch> OpenAsync(WatchedAnswer answer, int number, StreamedModel model, ExpertId replica, Seen seen)
        {
            var watch = new Watch(answer, number, model, replica, seen);
            watch._channel = await model.ConnectAsync(replica, watch);
            return watch;
        }

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            _wasForeseen = _foreseen == request.Tokens[0];
            Count(ref seen.Steps, true);
            Count(ref seen.Corrections, _foreseen is not null && !_wasForeseen);
            Count(ref seen.CatchUps, request is { Drafts: > 0, Credit: > 0 });
            seen.HadKey |= request.DraftKey != 0 || Mesh.Sampling.DrawSettings.Read(request.Sampling.Settings.ToArray()) is { Key: not 0 };
            if (number == answer.KillAt.Expert && Interlocked.Increment(ref seen.StepsOfVictim) == answer.KillAt.Step)
                await _channel.DisposeAsync();
            await _channel.StepAsync(request, reply, cancellationToken);
            // Behind drafts, only the router knows where the guess stands.
            _foreseen = reply.Credit > 0 && request.Drafts == 0 ? reply.NextToken : null;
            Count(ref seen.Ahead, reply.WasAhead);
            Count(ref seen.Misses, reply.Status != StepStatus.Ok);
            if (reply.WasAhead)
                seen.Streamers[number] = true;
            if (reply.ContinuationCount > 0)
                seen.Continued.Enqueue((request.Position, request.Tokens.ToArray(), reply.Continuation.ToArray()));
            if (answer.IsFar)
                reply.ComputeMicroseconds = 0;
            if (number == answer.Straggler && request.Turn % 7 == 0)
                await Task.Delay(3, cancellationToken);
            // A tiny model would end its answer before the constraint is compiled.
            if (request.Credit > 0 && reply is { Status: StepStatus.Ok, NextToken: null })
                await Task.Delay(20, cancellationToken);
        }

        public int Peek(SessionId session, Span<int> tokens) => _channel.Peek(session, tokens);

        public void Revoke(SessionId session)
        {
            _foreseen = null;
            _channel.Revoke(session);
        }

        void IExpertChannel.Release(SessionId session) => _channel.Release(session);

        public async Task CloseAsync()
        {
            if (!_channel.Closed.IsCompleted && _records.Values.FirstOrDefault() is { Steps.Count: > 0 } record)
            {
                var (own, signed) = await _head.Task.WaitAsync(Limit);
                Assert.Equal(own, signed);
                Assert.NotEmpty(SessionReplay.Read(record.Steps!).Segments);
            }
            await _channel.DisposeAsync();
        }

        public int Ask(FrameSender sender, StepRequest request)
        {
            Count(ref seen.Needless, _wasForeseen);
            return _records.GetOrAdd(request.Session, _ => new(isDrawn: true)).Ask(sender, request);
        }

        public void Answer(ReadOnlySpan<byte> reply)
        {
            Assert.True(StepCodec.TryPeekReply(reply, out var session, out var turn));
            _records[session].Answer(turn, reply);
        }

        public void Accept(SessionId session, ReadOnlySpan<byte> request, ReadOnlySpan<byte> reply) => _records[session].Add(request, reply);

        public void Sign(SessionId session, string note) =>
            _records[session].Seal(chain => _head.TrySetResult((SessionHead.Of(replica, session, chain).Text, note)));

        void ISessionRecords.Release(SessionId session)
        {
        }

        public void Close()
        {
        }

        private static void Count(ref int count, bool isOne) => Interlocked.Add(ref count, isOne ? 1 : 0);
    }
}
