using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Queueing;
using Mesh.Simulation.Experts;
using Mesh.Templates;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Pools.Tests;

/// <summary>Pools of toy experts behind a real directory, with real tokenizers, token loops and queues. It stands in for the registry and for people's decisions.</summary>
internal sealed class ToyMesh : IExpertDirectory, IPoolSource, IPoolRules, IEmbedder, IDisposable
{
    private readonly CancellationTokenSource _halt = new();
    private readonly Shutdown _shutdown = new(TimeSpan.Zero, TimeProvider.System, default);
    private readonly Residency _residency = new(TimeProvider.System);
    private readonly List<ExpertStatus> _experts = [];

    /// <param name="families">Of each pool its chat template, and the names of its experts. The one named "encoder" only embeds.</param>
    public ToyMesh(params (string Template, string[] Experts)[] families) : this(64, families)
    {
    }

    public ToyMesh(int contextLength, params (string Template, string[] Experts)[] families)
    {
        All = [.. families.Select(family => CreatePool(family.Template, family.Experts, contextLength))];
        Models = new(this, this, this, _residency, TimeSpan.FromMinutes(1), TimeProvider.System);
    }

    public event Action? Changed
    {
        add { }
        remove { }
    }

    public IReadOnlyList<ModelPool> All { get; }

    public IReadOnlyList<EnsembleSpec> Ensembles { get; set; } = [];

    public Dictionary<string, string[]> Aliases { get; } = [];

    public Dictionary<string, string[]> Examples { get; } = [];

    public HashSet<string> Untrusted { get; } = [];

    public ModelDirectory Models { get; }
    public HashSet<string> Quarantined { get; } = [];
    public bool MaySpeak => !_halt.IsCancellationRequested;
    public CancellationToken Halted => _halt.Token;

    public void Halt() => _halt.Cancel();

    public void Set(string name, ExpertState state)
    {
        lock (_experts)
        {
            var at = _experts.FindIndex(e => e.Id.Value == name);
            _experts[at] = _experts[at] with { State = state };
        }
    }

    public IReadOnlyList<ExpertStatus> List()
    {
        lock (_experts)
            return [.. _experts];
    }

    public bool IsLoading(ExpertId? id) => List().Any(e => e.State == ExpertState.Loading && (id is null || e.Id == id));
    public ModelPool? Of(ExpertId expert) => All.FirstOrDefault(pool => pool.Experts.Peers.Any(peer => peer.Id == expert));

    public IReadOnlyList<string> AliasesOf(ExpertId id) => Aliases.GetValueOrDefault(id.Value, []);

    public IReadOnlyList<string> ExamplesOf(ExpertId id) => Examples.GetValueOrDefault(id.Value, []);

    public bool IsUntrusted(ExpertId replica) => Untrusted.Contains(replica.Value);

    public bool IsOffline(ExpertId id) => false;
    public string? ModelPathOf(ExpertId id) => null;
    public bool Admits(ModelPool pool, ExpertId expert) => !Quarantined.Contains(expert.Value);
    public IRoutingSource RoutingOf(ModelPool pool, ExpertFilter wanted) => pool.Settings with { Experts = wanted };

    public Task<IReadOnlyList<float[]>> EmbedAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, bool isRaw, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<float[]>>([.. texts.Select(text => new float[] { text.Length })]);

    /// <summary>A reader that knows only which words a text has.</summary>
    public Task<float[][][]> StatesAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, CancellationToken cancellationToken) =>
        Task.FromResult(texts.Select(text => Enumerable.Repeat(WordStates.Of(All[0].Tokenizers.Current.Decode(text)), text.Length).ToArray()).ToArray());

    public Task<ExpertStatus> RegisterAsync(ExpertSpec spec, CancellationToken cancellationToken) => throw new NotSupportedException();
    public Task<bool> RemoveAsync(ExpertId id, CancellationToken cancellationToken) => throw new NotSupportedException();
    public Task<bool> SetOfflineAsync(ExpertId id, bool offline, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task GovernAsync(IReadOnlyList<ExpertSpec> admitted, IReadOnlyList<ExpertId> removed, CancellationToken cancellationToken, IReadOnlyList<JoinedExpert>? joined = null) =>
        throw new NotSupportedException();

    public void Dispose()
    {
        foreach (var pool in All)
            pool.Dispose();
        _residency.Dispose();
        _shutdown.Dispose();
        _halt.Dispose();
    }

    private ModelPool CreatePool(string template, string[] names, int contextLength)
    {
        var tokenizers = new OneTokenizer(ModelTokenizer.Load(Checkout.Model("generalist"), template));
        var toys = names.Select((name, i) => new ToyExpert(ExpertId.Parse(name), new(tokenizers.Current.VocabularySize, i + 1), contextLength, entries: 64));
        var experts = new SimulatedPool { Peers = [.. toys.Select(toy => new ExpertPeer(toy.Card with { EmbeddingsOnly = toy.Expert.Value == "encoder" }, toy))] };
        _experts.AddRange(experts.Peers.Select(peer => new ExpertStatus { Id = peer.Id, State = ExpertState.Ready, Model = peer.Card }));
        var limits = new QueueLimits(MaxConcurrent: 2, MaxQueued: 0, TimeSpan.FromMinutes(1), BackgroundShare: 0.1);
        return new()
        {
            Family = template,
            Experts = experts,
            Tokenizers = tokenizers,
            Settings = new(new()),
            GateReader = new(
                this, tokenizers, new(this, expert => names.Contains(expert.Value), TimeProvider.System), new(null), TimeSpan.FromMinutes(1), TimeProvider.System,
                NullLogger<GateReader>.Instance),
            Loop = new EnsembleTokenLoop(experts, new(), TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance),
            Embedder = this,
            Queue = new(limits, new(limits, TimeProvider.System), _shutdown, this, TimeProvider.System),
        };
    }

    private sealed class OneTokenizer(ITokenizer tokenizer) : ITokenizerSource
    {
        public string? Fingerprint => tokenizer.Fingerprint;
        public ITokenizer Current => tokenizer;
        public ITokenizer Of(ExpertId expert, ModelCard card) => tokenizer;
    }
}
