using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Queueing;
using Mesh.Pools.Replicas;
using Mesh.Pools.Table;
using Mesh.Templates;
using Mesh.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Pools.Tests;

/// <summary>
/// The real table, directories and pools over <see cref="SimulatedHosts"/>. It stands in for the store and for people's decisions. A card's family is the chat template
/// of its pool.
/// </summary>
internal class SimulatedRouter : IPoolSource, IPoolRules, IEmbedder, ISpecStore, ILogger<ReplicaTable>
{
    private static readonly ConcurrentDictionary<string, ITokenizer> Tokenizers = [];

    private readonly CancellationTokenSource _halt = new(), _stop = new();
    private readonly Dictionary<ExpertFamily, ModelPool> _pools = [];
    private readonly QueueLimits _limits;
    private readonly Shutdown _shutdown;
    private readonly TimeProvider _time;
    private StoredExperts _stored = new();
    private Task _running = Task.CompletedTask;

    /// <param name="maxQueued">Requests that may wait in each pool, beside two that run.</param>
    /// <param name="hosts">Those of another router.</param>
    public SimulatedRouter(
        TimeProvider time, Func<ExpertSpec, ModelCard> cardOf, Random? random = null, int maxQueued = 0, SimulatedHosts? hosts = null)
    {
        (_time, _shutdown, _limits) = (time, new(TimeSpan.Zero, time, default), new(MaxConcurrent: 2, maxQueued, TimeSpan.FromMinutes(1), BackgroundShare: 0.1));
        (Hosts, Residency) = (hosts ?? new(time, cardOf), new(time));
        var options = new ReplicaOptions(TimeSpan.FromSeconds(1), SimulatedHosts.CallTimeout, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(10));
        options = options with { Random = random ?? Random.Shared, Awake = () => Awake };
        Table = new([Hosts], Residency, options, time, this);
        Poll = new(() => Table.Now.Wanted.Specs.Count, options, time);
        Experts = new(Table, this, time);
        Models = new(Experts, this, this, Residency, TimeSpan.FromMinutes(5), time);
    }

    public SimulatedHosts Hosts { get; }

    /// <summary>For hosts that push no status.</summary>
    public StatusPoll Poll { get; }

    public Residency Residency { get; }

    public ReplicaTable Table { get; }

    public ExpertDirectory Experts { get; }

    public ModelDirectory Models { get; }

    /// <inheritdoc cref="ReplicaOptions.Awake"/>
    public Task Awake { get; set; } = Task.CompletedTask;

    public HashSet<string> Quarantined { get; } = [];

    /// <summary>What the table has caught and logged: each is a bug.</summary>
    public ConcurrentQueue<Exception> Faults { get; } = [];

    public IReadOnlyList<ModelPool> All => [.. Table.Now.Families.All.Select(PoolOf)];

    public bool MaySpeak => !_halt.IsCancellationRequested;

    public CancellationToken Halted => _halt.Token;

    public static ITokenizer TokenizerOf(string template) => Tokenizers.GetOrAdd(template, _ => ModelTokenizer.Load(Checkout.Model("generalist"), template));

    public static Catalogue CatalogueOf(IEnumerable<ExpertSpec> experts, IReadOnlyList<EnsembleSpec>? ensembles = null) =>
        new([.. experts], ensembles ?? []) { Stamps = new Dictionary<string, string>() };

    public Replica Row(string name) => Table.Now.Find(new(ExpertId.Parse(name)))!;

    public async Task StartAsync(Catalogue catalogue)
    {
        _running = Table.RunAsync(_stop.Token);
        await Experts.OpenAsync(catalogue, null, default);
        await Experts.StartAsync(default);
    }

    public async Task StopAsync()
    {
        _stop.Cancel();
        await _running;
        foreach (var pool in _pools.Values)
            pool.Dispose();
        Residency.Dispose();
        _shutdown.Dispose();
        Assert.Empty(Faults);
    }

    /// <summary>Waits for a snapshot of which this holds, for ten minutes of its clock at most.</summary>
    public async Task UntilAsync(Func<bool> holds)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(10), _time);
        for (var now = Table.Now; !holds(); now = Table.Now)
        {
            Assert.False(deadline.IsCancellationRequested, string.Join("; ", now.All.Select(row => $"{row.Id} {row.State} {row.Wanted} on {row.Host}: {row.Status.Reason}")));
            await Task.WhenAny(now.Replaced.WaitAsync(deadline.Token));
        }
    }

    public void Halt() => _halt.Cancel();

    public ModelPool? Of(ExpertId expert) => Table.Now.Families.Of(expert) is { } family ? PoolOf(family) : null;

    public bool Admits(ModelPool pool, ExpertId expert) => !Quarantined.Contains(expert.Value);

    public IRoutingSource RoutingOf(ModelPool pool, ExpertFilter wanted) => pool.Settings with { Experts = wanted };

    public Task WaitForChangeAsync(CancellationToken cancellationToken) => Table.Now.Replaced.WaitAsync(cancellationToken);

    public Task<IReadOnlyList<float[]>> EmbedAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, bool isRaw, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<float[]>>([.. texts.Select(text => new float[] { text.Length })]);

    /// <summary>A reader that knows only which words a text has.</summary>
    public Task<float[][][]> StatesAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, CancellationToken cancellationToken) =>
        Task.FromResult(texts.Select(text => Enumerable.Repeat(WordStates.Of(All[0].Tokenizers!.Current.Decode(text)), text.Length).ToArray()).ToArray());

    Task<StoredExperts> ISpecStore.LoadAsync(CancellationToken cancellationToken) => Task.FromResult(_stored);

    Task ISpecStore.ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken) => Task.FromResult(_stored = change(_stored));

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) => Faults.Enqueue(exception!);

    private ModelPool PoolOf(ExpertFamily family)
    {
        lock (_pools)
            return _pools.GetValueOrDefault(family) ?? (_pools[family] = CreatePool(family, new OneTokenizer(family)));
    }

    private ModelPool CreatePool(ExpertFamily family, OneTokenizer tokenizers) => new()
    {
        Family = family.Key,
        Experts = family,
        Tokenizers = tokenizers,
        Settings = new(new()),
        GateReader = new(
            this, tokenizers, new(Experts, expert => Table.Now.Families.Of(expert) == family, _time), new(null), TimeSpan.FromMinutes(1), _time, NullLogger<GateReader>.Instance),
        Loop = new EnsembleTokenLoop(family, new(), _time, NullLogger<EnsembleTokenLoop>.Instance),
        Embedder = this,
        Queue = new(_limits, new(_limits, _time), _shutdown, this, _time),
    };

    private sealed class OneTokenizer(ExpertFamily family) : ITokenizerSource
    {
        public string? Fingerprint => family.Leader is null ? null : Current.Fingerprint;

        public ITokenizer Current => family.Leader is null ? throw new NotReadyException("No expert is ready yet.", null) : TokenizerOf(family.Key);

        public ITokenizer Of(ExpertId expert, ModelCard card) => Current;
    }
}
