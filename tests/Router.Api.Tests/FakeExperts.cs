using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Pools.Experts;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Router.Api.Workers;

namespace Router.Api.Tests;

/// <summary>A directory and pool of experts that were never loaded, with the tokenizer of the embedded models.</summary>
internal sealed partial class FakeExperts : IExpertDirectory, IExpertFamily, IEmbedder
{
    private readonly Dictionary<ExpertId, ExpertPeer> _real = [];
    // Replaced, never changed: a page's requests read them while a test puts experts.
    private Dictionary<ExpertId, ExpertStatus> _known = [];
    private ImmutableHashSet<ExpertId> _offline = [];
    private ImmutableArray<ExpertPeer> _peers = [];

    public FakeExperts(params string[] ready)
    {
        foreach (var name in ready)
            Put(name, ExpertState.Ready);
    }

    public static ModelTokenizer Tokenizer { get; } = ModelTokenizer.Load(Checkout.Model("generalist"));

    /// <summary>What people govern, as the registry was told last.</summary>
    public (IReadOnlyList<ExpertSpec> Admitted, IReadOnlyList<ExpertId> Removed)? Governed { get; private set; }

    public Func<ExpertSpec, ExpertStatus>? OnRegister { get; set; }

    public ImmutableArray<ExpertPeer> Peers => _peers;

    public string Key { get; init; } = new('f', 64);

    public ExpertStatus? Leader => _known.Values.FirstOrDefault(e => e.State == ExpertState.Ready) is { } first
        ? first with { Model = Card(first.Id.Value) with { ModelPath = ModelPath, TokenizerFingerprint = Fingerprint, PromptFormat = Tokenizer.PromptFormat } }
        : null;

    /// <summary>Of the experts that are put after it was set.</summary>
    public int ContextLength { get; init; } = 512;

    /// <inheritdoc cref="ContextLength"/>
    public int VocabularySize { get; init; } = Tokenizer.VocabularySize;

    /// <summary>Of the tokenizer in <see cref="ModelPath"/>.</summary>
    public string Fingerprint { get; init; } = Tokenizer.Fingerprint;

    /// <summary>The file that the router reads its tokenizer and chat template from.</summary>
    public string ModelPath { get; init; } = Checkout.Model("generalist");

    public void Put(string name, ExpertState state, string? reason = null) => Set(new()
    {
        Id = ExpertId.Parse(name),
        State = state,
        Reason = reason,
        Worker = "worker-1",
        Model = state == ExpertState.Ready ? Card(name) : null,
    });

    /// <summary>An expert that was loaded after all.</summary>
    public void Put(LlamaExpert expert)
    {
        _real[expert.Expert] = new(expert.Card, expert);
        Set(new() { Id = expert.Expert, State = ExpertState.Ready, Model = expert.Card, Worker = "here" });
    }

    /// <summary>A toy that speaks the tokens of the embedded models, at random.</summary>
    /// <param name="parameters">How large it claims to be.</param>
    /// <param name="around">What is asked instead of the toy itself.</param>
    /// <param name="chatTemplate">In place of the embedded models' own.</param>
    public void PutToy(string name, int seed, long parameters = 1, Func<ToyExpert, IExpertChannel>? around = null, string? chatTemplate = null, ExpertStanding? standing = null)
    {
        var toy = new ToyExpert(ExpertId.Parse(name), new(Tokenizer.VocabularySize, seed), contextLength: 512, entries: 64);
        var card = toy.Card with
        {
            TokenizerFingerprint = Tokenizer.Fingerprint,
            ModelPath = MachinePathOf(toy.Expert) ?? Checkout.Model("generalist"),
            Parameters = parameters,
            ChatTemplate = chatTemplate,
        };
        if (chatTemplate is not null)
            card = card with { PromptFormat = ModelTokenizer.Load(card.ModelPath, chatTemplate).PromptFormat };
        _real[toy.Expert] = new(card, around?.Invoke(toy) ?? toy) { Standing = standing ?? new() };
        Toys.Add(toy);
        Set(new() { Id = toy.Expert, State = ExpertState.Ready, Model = card, Worker = "here" });
    }

    /// <summary>An encoder with a tokenizer of its own.</summary>
    public void PutEncoder(string name, string modelPath, bool ranks = false, WeightsFile? weights = null)
    {
        using var own = ModelTokenizer.Load(modelPath);
        Set(new()
        {
            Id = ExpertId.Parse(name),
            State = ExpertState.Ready,
            Model = Card(name) with
            {
                EmbeddingsOnly = true,
                Ranks = ranks,
                ModelPath = modelPath,
                TokenizerFingerprint = own.Fingerprint,
                VocabularySize = own.VocabularySize,
                Weights = weights,
            },
        });
    }

    /// <summary>Whether requests wait for experts that are being loaded, as with the real registry.</summary>
    public bool IsAwaited { get; init; }

    /// <summary>Completes when a request has begun to wait.</summary>
    public TaskCompletionSource Awaited { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsLoading(ExpertId? id)
    {
        Awaited.TrySetResult();
        return IsAwaited && _known.Values.Any(e => e.State == ExpertState.Loading && (id is null || e.Id == id));
    }

    public void Unload(string name) => Set(_known[ExpertId.Parse(name)] with { State = ExpertState.Unloaded });

    public void Offload(string name, Offload offload) => Set(_known[ExpertId.Parse(name)] with { Model = Card(name) with { Offload = offload } });

    public void Change(string name, Func<ModelCard, ModelCard> change) => Set(_known[ExpertId.Parse(name)] with { Model = change(_known[ExpertId.Parse(name)].Model!) });

    public void Progress(string name, float progress) => Set(_known[ExpertId.Parse(name)] with { Progress = progress });

    public void Align(string name, Alignment? alignment) => Set(_known[ExpertId.Parse(name)] with { Alignment = alignment });

    public List<ToyExpert> Toys { get; } = [];

    /// <summary>What happens while texts are embedded.</summary>
    public Func<Task>? OnEmbed { get; set; }

    /// <summary>What a text becomes in place of the usual.</summary>
    public Func<int[], float[]>? OnText { get; set; }

    /// <summary>Of the last texts.</summary>
    public bool WasAskedRaw { get; private set; }

    public async Task<IReadOnlyList<float[]>> EmbedAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, bool isRaw, CancellationToken cancellationToken)
    {
        WasAskedRaw = isRaw;
        await (OnEmbed?.Invoke() ?? Task.CompletedTask);
        return expert.Channel is LlamaExpert real
            ? await Task.WhenAll(texts.Select(text => isRaw ? real.EmbedRawAsync(text, cancellationToken) : real.EmbedAsync(text, cancellationToken)))
            : [.. texts.Select(OnText ?? Vector)];
    }

    /// <summary>The state of a gate's reader after a text.</summary>
    public Func<ExpertPeer, int[], CancellationToken, Task<float[]>>? OnRead { get; set; }

    /// <summary>How many texts each call of a gate's reader had.</summary>
    public System.Collections.Concurrent.ConcurrentQueue<int> ReadBatches { get; } = new();

    public async Task<float[][][]> StatesAsync(ExpertPeer expert, IReadOnlyList<int[]> texts, CancellationToken cancellationToken)
    {
        ReadBatches.Enqueue(texts.Count);
        return OnRead is not { } read
            ? await ((LlamaExpert)expert.Channel).StatesAsync(texts, cancellationToken)
            : await Task.WhenAll(texts.Select(async text => Enumerable.Repeat(await read(expert, text, cancellationToken), text.Length).ToArray()));
    }

    public IReadOnlyList<ExpertStatus> List() => [.. _known.Values];

    /// <summary>Given names, by id.</summary>
    public Dictionary<string, string> Names { get; } = [];

    public string NameOf(ExpertId id) => Names.GetValueOrDefault(id.Value, id.Value);

    private readonly System.Collections.Concurrent.ConcurrentDictionary<ExpertId, IReadOnlyList<string>> _examples = [];

    public IReadOnlyList<string> ExamplesOf(ExpertId id) => _examples.GetValueOrDefault(id, ExampleQuestions.None);

    public Task<bool> SetExamplesAsync(ExpertId id, ExampleQuestions examples, CancellationToken cancellationToken)
    {
        _examples[id] = examples;
        return Task.FromResult(true);
    }

    public bool IsOffline(ExpertId id) => _offline.Contains(id);

    public ExpertSpec? SpecOf(ExpertId id) => Governed?.Admitted.FirstOrDefault(spec => spec.Id == id);

    public string? ModelPathOf(ExpertId id) => MachinePathOf(id) ?? _known.GetValueOrDefault(id)?.Model?.ModelPath;

    public Task<ExpertStatus> RegisterAsync(ExpertSpec spec, CancellationToken cancellationToken)
    {
        var status = OnRegister?.Invoke(spec) ?? new ExpertStatus { Id = spec.Id, State = ExpertState.Loading };
        _examples[spec.Id] = spec.Examples ?? [];
        Set(status);
        return Task.FromResult(status);
    }

    public Task<bool> RemoveAsync(ExpertId id, CancellationToken cancellationToken)
    {
        var known = _known.ContainsKey(id);
        _known = _known.Where(e => e.Key != id).ToDictionary();
        Rebuild();
        return Task.FromResult(known);
    }

    public Task<bool> SetOfflineAsync(ExpertId id, bool offline, CancellationToken cancellationToken)
    {
        if (!_known.ContainsKey(id))
            return Task.FromResult(false);
        _offline = offline ? _offline.Add(id) : _offline.Remove(id);
        Rebuild();
        return Task.FromResult(true);
    }

    public Task GovernAsync(IReadOnlyList<ExpertSpec> admitted, IReadOnlyList<ExpertId> removed, CancellationToken cancellationToken, IReadOnlyList<JoinedExpert>? joined = null)
    {
        Governed = (admitted, removed);
        JoinedAtEachCall.Enqueue(joined?.Count ?? 0);
        return Task.CompletedTask;
    }

    public System.Collections.Concurrent.ConcurrentQueue<int> JoinedAtEachCall { get; } = [];

    public Task WaitForChangeAsync(ImmutableArray<ExpertPeer> seen, CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);

    /// <summary>Of its vectors.</summary>
    public int Dimensions { get; set; } = 256;

    /// <summary>Which tokens occur: texts that share some are alike.</summary>
    private float[] Vector(int[] text)
    {
        var vector = new float[Dimensions];
        foreach (var token in text)
            vector[token % Dimensions]++;
        var norm = MathF.Sqrt(vector.Sum(v => v * v));
        return [.. vector.Select(v => v / norm)];
    }

    private void Set(ExpertStatus status)
    {
        _known = new(_known) { [status.Id] = status };
        Rebuild();
    }

    private void Rebuild() => _peers =
    [
        .. _known.Values.Where(e => e.State == ExpertState.Ready && !_offline.Contains(e.Id))
            .Select(e => _real.GetValueOrDefault(e.Id) ?? new(e.Model!, new DeadChannel(e.Id))),
    ];

    private ModelCard Card(string name) => new()
    {
        Name = name,
        ModelPath = Checkout.Model("generalist"),
        TokenizerFingerprint = Tokenizer.Fingerprint,
        VocabularySize = VocabularySize,
        ContextLength = ContextLength,
        Parameters = 4_900_000,
        MemoryBytes = 9_000_000,
        TokensPerSecond = 1000,
        PromptTokensPerSecond = 5000,
    };

    private sealed class DeadChannel(ExpertId id) : IExpertChannel
    {
        public ExpertId Expert => id;

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken) =>
            throw new ExpertUnreachableException(id, "it is a fake");

        public void Release(SessionId session)
        {
        }
    }
}
