using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Mesh.Workers;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests;

/// <summary>
/// Stands in for the workers and joined machines of a router. Its directory, families, pools and residency are the real ones. A replica that no test has scripted
/// loads for ever. <see cref="RouterHost.ApplyAsync"/> tells the router of what was scripted.
/// </summary>
internal sealed class ScriptedWorkers : IReplicaHost, IRunners, IRunner, ITokenizerFiles
{
    private readonly ConcurrentDictionary<ExpertId, ScriptedReplica> _replicas = [];
    private readonly ConcurrentQueue<ExpertId> _order = [];

    public ScriptedWorkers(params string[] ready)
    {
        foreach (var name in ready)
            Put(name, ExpertState.Ready);
    }

    public event Action<string?>? Changed;

    /// <summary>The tokenizer of the bundled models.</summary>
    public static ModelTokenizer Tokenizer { get; } = ModelTokenizer.Load(Checkout.Model("generalist"));

    /// <summary>In the order in which they were scripted.</summary>
    public IEnumerable<ScriptedReplica> Replicas => _order.Select(id => _replicas[id]);

    public List<ToyExpert> Toys => [.. Replicas.Select(replica => replica.Toy).OfType<ToyExpert>()];

    /// <summary>The file that the router reads the tokenizer and chat template from. Like the next four, it holds for experts that are put after it was set.</summary>
    public string ModelPath { get; set; } = Checkout.Model("generalist");

    public string Fingerprint { get; set; } = Tokenizer.Fingerprint;

    public int VocabularySize { get; set; } = Tokenizer.VocabularySize;

    public int ContextLength { get; set; } = 512;

    public string Family { get; set; } = new('f', 64);

    /// <summary>The length of a vector.</summary>
    public int Dimensions { get; set; } = 256;

    /// <summary>What happens while texts are embedded.</summary>
    public Func<Task>? OnEmbed { get; set; }

    /// <summary>What a text becomes in place of the usual vector.</summary>
    public Func<int[], float[]>? OnText { get; set; }

    /// <summary>Whether the last texts were to be embedded without normalising.</summary>
    public bool WasAskedRaw { get; private set; }

    /// <summary>The state of a gate's reader after a text.</summary>
    public Func<ExpertId, int[], CancellationToken, Task<float[]>>? OnRead { get; set; }

    /// <summary>How many texts each call of a gate's reader had.</summary>
    public ConcurrentQueue<int> ReadBatches { get; } = new();

    public IReadOnlyList<WorkerProfile> Workers { get; set; } = [];

    bool IReplicaHost.IsSuspended => false;

    bool IReplicaHost.RunsFleets => true;

    public ScriptedReplica this[string name] => _replicas[ExpertId.Parse(name)];

    /// <summary>Call it before <c>AddExperts</c>.</summary>
    public void AddTo(IServiceCollection services) => services.AddSingleton<IRunners>(this).AddSingleton<IReplicaHost>(this).AddSingleton<ITokenizerFiles>(this);

    public ScriptedReplica Add(ScriptedReplica replica)
    {
        Assert.True(_replicas.TryAdd(replica.Id, replica), $"'{replica.Id}' is scripted already.");
        _order.Enqueue(replica.Id);
        replica.Changed += () => Changed?.Invoke(new ModelSource(replica.Card.ModelPath).Machine);
        Changed?.Invoke(new ModelSource(replica.Card.ModelPath).Machine);
        return replica;
    }

    /// <summary>Adds an expert that computes no steps, or changes the state of any.</summary>
    public void Put(string name, ExpertState state, string? reason = null, float progress = 0)
    {
        var known = _replicas.GetValueOrDefault(ExpertId.Parse(name));
        var replica = known ?? new(ExpertId.Parse(name), Card(name));
        replica.Change(status => status with { State = state, Reason = reason, Progress = progress });
        // Added last, because the router may be asking for it already.
        if (known is null)
            Add(replica);
    }

    /// <summary>An expert that was loaded into this process.</summary>
    public void Put(LlamaExpert expert, ModelCard? card = null) => Add(new(expert.Expert, card ?? expert.Card, expert));

    /// <summary>A toy that speaks the tokens of the bundled models, at random.</summary>
    /// <param name="around">What is asked instead of the toy itself.</param>
    /// <param name="chatTemplate">In place of the bundled models' own.</param>
    public void PutToy(string name, int seed, Func<ToyExpert, IExpertChannel>? around = null, string? chatTemplate = null)
    {
        var toy = new ToyExpert(ExpertId.Parse(name), new(Tokenizer.VocabularySize, seed), contextLength: 512, entries: 64);
        var card = toy.Card with { ModelPath = ModelPath, TokenizerFingerprint = Fingerprint, TokenizerFile = ValueHash.Of(ModelPath), Family = Family };
        if (chatTemplate is not null)
            using (var own = ModelTokenizer.Load(ModelPath, chatTemplate))
                card = card with { ChatTemplate = chatTemplate, PromptFormat = own.PromptFormat };
        Add(new(toy.Expert, card, around?.Invoke(toy) ?? toy) { Toy = toy });
    }

    /// <summary>An encoder with a tokenizer of its own.</summary>
    public void PutEncoder(string name, string modelPath, bool ranks = false, WeightsFile? weights = null, bool alsoEmbeds = false)
    {
        using var own = ModelTokenizer.Load(modelPath);
        Add(new(ExpertId.Parse(name), Card(name) with
        {
            EmbeddingsOnly = true,
            Ranks = ranks,
            AlsoEmbeds = alsoEmbeds,
            ModelPath = modelPath,
            TokenizerFingerprint = own.Fingerprint,
            TokenizerFile = ValueHash.Of(modelPath),
            Family = own.Fingerprint == Fingerprint ? Family : own.Family,
            VocabularySize = own.VocabularySize,
            Weights = weights,
        }));
    }

    /// <summary>Puts replicas on joined machines. A toy that was put under such a name computes there.</summary>
    public void Join(params JoinedReplica[] replicas)
    {
        foreach (var joined in replicas)
        {
            var id = ExpertId.Parse(joined.Name);
            var replica = _replicas.GetValueOrDefault(id) ?? Add(joined.Of is { } of ? new(id, this[of].Card) { Digest = this[of].Digest } : new(id, Card(joined.Name)));
            replica.Joined = joined;
            replica.Change(status => status with
            {
                State = joined.IsAway ? ExpertState.Unreachable : joined.State,
                Reason = joined.Reason,
                IsAway = joined.IsAway,
                Computer = joined.Computer,
                Model = status.Model! with
                {
                    Name = joined.Name,
                    ModelPath = ModelSource.OnMachine(joined.Machine).ModelPath,
                    Digest = replica.Digest,
                    TokensPerSecond = joined.Speed,
                    PromptTokensPerSecond = 10 * joined.Speed,
                },
            });
        }
    }

    public void Change(string name, Func<ModelCard, ModelCard> change) => this[name].Change(status => status with { Model = change(status.Model!) });

    public void Offload(string name, Offload offload, string? kernels = null) =>
        Change(name, card => card with { Offload = offload, Kernels = kernels });

    public void Align(string name, Alignment? alignment) => this[name].Change(status => status with { Alignment = alignment });

    bool IReplicaHost.Runs(ModelSource source) => source.Kind != SourceKind.Server;

    Task<ExpertStatus> IReplicaHost.WantAsync(Replica replica, Wanted wanted, CancellationToken cancellationToken) =>
        TellAsync(replica.Id, isUnloaded: wanted switch { Wanted.Loaded => false, Wanted.Unloaded => true, _ => null });

    /// <summary>Each change is told through <see cref="Changed"/>.</summary>
    Task IReplicaHost.FollowAsync(Replica replica, CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);

    Task<IExpertConnection> IReplicaHost.ConnectAsync(Replica replica, CancellationToken cancellationToken) =>
        Task.FromResult<IExpertConnection>(new ScriptedConnection(_replicas[replica.Id.Name]));

    Task<DownloadReport> IRunner.DownloadAsync(DownloadOrder order, Action<Download> progress, CancellationToken cancellationToken) =>
        Task.FromResult(new DownloadReport { IsDone = true });

    Task<string> IReplicaHost.FetchAsync(Replica replica, ModelPart part, CancellationToken cancellationToken) =>
        part == ModelPart.Digest ? DigestAsync(replica.Id, cancellationToken) : Task.FromResult("");

    Task<ExpertStatus> IRunner.WantAsync(ReplicaId replica, Wanted wanted, ExpertSpec? spec, CancellationToken cancellationToken) =>
        TellAsync(replica);

    Task<string> IRunner.IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken) => Task.FromResult(_replicas[replica.Name].Digest);

    public async Task<string> DigestAsync(ReplicaId replica, CancellationToken cancellationToken)
    {
        var scripted = _replicas[replica.Name];
        scripted.WasHashed = true;
        await scripted.Hashing;
        return scripted.Digest;
    }

    async Task<byte[]> IRunner.EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken)
    {
        await TellAsync(replica);
        return StateCodec.AsksStates(texts)
            ? StateCodec.Write(await StatesAsync(_replicas[replica.Name], StateCodec.ReadTexts(texts), cancellationToken))
            : EmbeddingCodec.Write(await VectorsAsync(_replicas[replica.Name], EmbeddingCodec.ReadTexts(texts), EmbeddingCodec.AsksRaw(texts), cancellationToken));
    }

    IRunner IRunners.Of(ReplicaId replica) => this;

    IRunner IRunners.Of(Replica row) => this;

    Task<byte[]> IRunner.TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken) => throw new NotSupportedException();

    string? ITokenizerFiles.Find(ModelCard card) => File.Exists(card.ModelPath) ? card.ModelPath : ModelPath;

    Task ITokenizerFiles.FetchAsync(ReplicaId replica, ModelCard card, bool isProven, CancellationToken cancellationToken) => Task.CompletedTask;

    private Task<ExpertStatus> TellAsync(ReplicaId replica, bool? isUnloaded = null)
    {
        if (!_replicas.TryGetValue(replica.Name, out var scripted))
            return Task.FromResult(new ExpertStatus { Id = replica.Name, State = ExpertState.Loading, Worker = "worker-1" });
        if (scripted.IsGone)
            return Task.FromException<ExpertStatus>(new ExpertUnreachableException(replica.Name, "It is gone."));
        if (isUnloaded is { } ordered)
            scripted.IsUnloaded = ordered;
        return Task.FromResult(scripted.Status);
    }

    private async Task<float[][]> VectorsAsync(ScriptedReplica replica, IReadOnlyList<int[]> texts, bool isRaw, CancellationToken cancellationToken)
    {
        replica.CountEmbedding();
        WasAskedRaw = isRaw;
        await (OnEmbed?.Invoke() ?? Task.CompletedTask);
        return replica.Channel is LlamaExpert real
            ? await Task.WhenAll(texts.Select(text => isRaw ? real.EmbedRawAsync(text, cancellationToken) : real.EmbedAsync(text, cancellationToken)))
            : [.. texts.Select(OnText ?? Vector)];
    }

    private async Task<float[][][]> StatesAsync(ScriptedReplica replica, IReadOnlyList<int[]> texts, CancellationToken cancellationToken)
    {
        ReadBatches.Enqueue(texts.Count);
        return OnRead is not { } read
            ? await ((LlamaExpert)replica.Channel!).StatesAsync(texts, cancellationToken)
            : await Task.WhenAll(texts.Select(async text => Enumerable.Repeat(await read(replica.Id, text, cancellationToken), text.Length).ToArray()));
    }

    /// <summary>Which tokens occur: texts that share some are alike.</summary>
    private float[] Vector(int[] text)
    {
        var vector = new float[Dimensions];
        foreach (var token in text)
            vector[token % Dimensions]++;
        var norm = MathF.Sqrt(vector.Sum(v => v * v));
        return [.. vector.Select(v => v / norm)];
    }

    private ModelCard Card(string name) => new()
    {
        Name = name,
        ModelPath = ModelPath,
        TokenizerFingerprint = Fingerprint,
        TokenizerFile = ValueHash.Of(ModelPath),
        Family = Family,
        VocabularySize = VocabularySize,
        ContextLength = ContextLength,
        Parameters = 4_900_000,
        MemoryBytes = 9_000_000,
        TokensPerSecond = 1000,
        PromptTokensPerSecond = 5000,
    };
}
