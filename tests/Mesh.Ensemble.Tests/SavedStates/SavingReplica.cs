using System.Buffers;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;
using Mesh.Simulation.Time;

namespace Mesh.Ensemble.Tests.SavedStates;

/// <summary>A toy that saves a block for every 100 tokens that may be saved. Steps about them pass the codec, and arrive in any order.</summary>
internal sealed class SavingReplica(string name, VirtualTime time) : IExpertChannel, ISavedStates
{
    private const int BlockTokens = 100, BlockBytes = 20 * StateStep.PartBytes + 7;

    private readonly ToyExpert _toy = new(ExpertId.Parse(name), new(30, 1));
    private readonly Dictionary<UInt128, long> _bytes = [];
    private StateServer? _server;
    private int _inFlight;

    public ExpertId Expert => _toy.Expert;
    public ExpertPeer Peer { get; private set; } = null!;
    public TimeSpan Way { get; set; } = TimeSpan.FromMilliseconds(2);
    public StateAction? HangsAt { get; set; }
    public Action<StateStep>? OnAsked { get; set; }
    public bool IsDead { get; set; }
    public bool IsInstant { get; set; }
    public bool IsFull { get; set; }

    /// <summary>The tokens that it computed of each prompt.</summary>
    public List<int> Read { get; } = [];
    public List<StateAction> Asked { get; } = [];
    public int Received { get; private set; }
    public int MaxInFlight { get; private set; }
    public int Sessions => _toy.Sessions;

    /// <summary>As a router sees it that knows nothing of it.</summary>
    public ExpertPeer Connect(bool isOwn = true, bool shares = true) =>
        Peer = new(_toy.Card with { SharesStates = shares, PromptTokensPerSecond = 100 }, this)
        {
            Id = ExpertId.Parse("desk"),
            Standing = new() { IsOwn = isOwn },
        };

    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        if (IsDead)
            throw new ExpertUnreachableException(Expert, "killed");
        if (request.State is not null)
        {
            await StateAsync(request, reply, cancellationToken);
            return;
        }
        var cached = request.Position > 0 ? 0 : (await ListAsync(request.Tokens[..^1].ToArray(), request.Scope, default)).Count * BlockTokens;
        if (request.Position == 0)
            Read.Add(request.TokenCount - cached);
        var took = TimeSpan.FromMilliseconds(IsInstant ? 0 : 10 * (request.TokenCount - cached));
        await Task.Delay(took, time, cancellationToken);
        await _toy.StepAsync(request, reply, cancellationToken);
        (reply.ComputeMicroseconds, reply.Cached) = ((uint)took.TotalMicroseconds, cached);
        foreach (var block in BlocksOf(_toy.HeldBy(request.Session).Take(request.Scope.SavedLength).ToArray(), request.Scope))
            _bytes[block.Name] = BlockBytes;
    }

    public void Release(SessionId session) => _toy.Release(session);

    public Task<IReadOnlyList<SavedBlock>> ListAsync(ReadOnlyMemory<int> text, CacheScope scope, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<SavedBlock>>([.. BlocksOf(text, scope).TakeWhile(block => Has(block.Name))]);

    public bool Has(UInt128 name) => _bytes.GetValueOrDefault(name) == BlockBytes;

    public bool TryRead(UInt128 name, long offset, Span<byte> into)
    {
        into.Fill((byte)(offset / StateStep.PartBytes));
        return Has(name);
    }

    public bool TryWrite(UInt128 name, long bytes, long offset, ReadOnlySpan<byte> part)
    {
        if (IsFull || (offset > 0 && offset != _bytes[name]) || part.ContainsAnyExcept((byte)(offset / StateStep.PartBytes)))
            return false;
        _bytes[name] = offset + part.Length;
        Received += Has(name) ? 1 : 0;
        return true;
    }

    private static IEnumerable<SavedBlock> BlocksOf(ReadOnlyMemory<int> text, CacheScope scope) => Enumerable.Range(1, text.Length / BlockTokens)
        .Select(i => i * BlockTokens)
        .Select(end => new SavedBlock(new(end <= scope.PublicLength ? 0 : scope.Owner, Rotation.KeyOf(text.Span[..end], null)), BlockBytes, end));

    private async Task StateAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        Asked.Add(request.State!.Action);
        OnAsked?.Invoke(request.State);
        MaxInFlight = Math.Max(MaxInFlight, ++_inFlight);
        await Task.Delay(request.State.Action == HangsAt ? Timeout.InfiniteTimeSpan : Way + time.Some(Way), time, cancellationToken);
        var (wire, sent) = (new ArrayBufferWriter<byte>(), new StepRequest());
        StepCodec.Write(request, wire);
        var asked = wire.WrittenSpan;
        Assert.True(StepCodec.TryRead(ref asked, sent, out _));
        await (_server ??= new(this, time)).StepAsync(sent, reply, cancellationToken);
        wire.ResetWrittenCount();
        StepCodec.Write(reply, wire);
        var answered = wire.WrittenSpan;
        Assert.True(StepCodec.TryRead(ref answered, reply, out _));
        _inFlight--;
    }
}
