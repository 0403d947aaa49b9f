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

    /// <summary>False: its channels are like the actor transport, and all their time seems to be spent on the network.</summary>
    public bool Streams { get; init; } = true;

    public bool IsOwn { get; init; } = true;

    /// <summary>Its card is that of a split model.</summary>
    public bool TakesNoCredit { get; init; }

    /// <summary>Its two replicas are two experts.</summary>
    public bool IsMixed { get; init; }

    /// <summary>The replica dies before the step of this number.</summary>
    public int KillAt { get; init; } = -1;

    /// <summary>The reader leaves after so many tokens, as at a stop string.</summary>
    public int StopAt { get; init; } = -1;

    public int CancelAt { get; init; } = -1;

    /// <summary>After so many tokens, the reader waits until the expert has used up its credit.</summary>
    public int PauseAt { get; init; } = -1;

    public async Task<Seen> RunAsync()
    {
        var seen = new Seen();
        var watches = await Task.WhenAll(new[] { "a", "b" }.Select(name => Watch.OpenAsync(this, ExpertId.Parse(name), seen)));
        var card = Model.Expert.Card! with { SharesStates = false, MaxCredit = TakesNoCredit ? 0 : Model.Expert.Card.MaxCredit };
        var pool = new SimulatedPool(watches.Select(watch =>
            new ExpertPeer(card, watch) { Id = IsMixed ? watch.Expert : watches[0].Expert, Standing = new() { IsOwn = IsOwn } }));
        var loop = new EnsembleTokenLoop(pool, Options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
        using var cancel = new CancellationTokenSource();
        var request = Request with { OnCached = tokens => seen.Cached = tokens, OnDrafts = (_, right) => seen.Accepted += right };
        await Task.Run(() => ReadAsync(loop.RunAsync(request, cancel.Token), seen, cancel)).WaitAsync(Limit);
        foreach (var watch in watches)
            await watch.CloseAsync();
        await Signals.UntilAsync(() => Model.Expert.Describe().ActiveSessions == 0);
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
                    await Signals.UntilAsync(() => !Model.Expert.IsStepping);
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

        public int Cached, Accepted;

        /// <summary>Whether a step told the noise.</summary>
        public bool HadKey;

        /// <summary>Of each step with a continuation.</summary>
        public ConcurrentQueue<(int Position, int[] Tokens, int[] Continuation)> Continued { get; } = [];
    }

    private sealed class Watch(WatchedAnswer answer, ExpertId replica, Seen seen) : IExpertChannel, ISessionRecords
    {
        private readonly ConcurrentDictionary<SessionId, SessionRecord> _records = [];
        private readonly TaskCompletionSource<(string Own, string Signed)> _head = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private DirectExpertChannel _channel = null!;
        private int? _foreseen;

        public ExpertId Expert => replica;

        public bool Streams => answer.Streams;

        public bool AreSigned { get; set; }

        public static async Task<Watch> OpenAsync(WatchedAnswer answer, ExpertId replica, Seen seen)
        {
            var watch = new Watch(answer, replica, seen);
            watch._channel = await answer.Model.ConnectAsync(replica, watch);
            return watch;
        }

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            seen.Corrections += _foreseen is { } token && request.Tokens[0] != token ? 1 : 0;
            seen.HadKey |= request.DraftKey != 0 || Mesh.Sampling.DrawSettings.Read(request.Sampling.Settings.ToArray()) is { Key: not 0 };
            if (Interlocked.Increment(ref seen.Steps) == answer.KillAt)
                await _channel.DisposeAsync();
            await _channel.StepAsync(request, reply, cancellationToken);
            (seen.Ahead, _foreseen) = (seen.Ahead + (reply.WasAhead ? 1 : 0), reply.Credit > 0 ? reply.NextToken : null);
            if (reply.ContinuationCount > 0)
                seen.Continued.Enqueue((request.Position, request.Tokens.ToArray(), reply.Continuation.ToArray()));
            if (!Streams)
                reply.ComputeMicroseconds = 0;
            // A tiny model would end its answer before the constraint is compiled.
            if (request.Credit > 0 && reply is { Status: StepStatus.Ok, NextToken: null })
                await Task.Delay(20, cancellationToken);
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

        public int Ask(FrameSender sender, StepRequest request) => _records.GetOrAdd(request.Session, _ => new(isDrawn: true)).Ask(sender, request);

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
    }
}
