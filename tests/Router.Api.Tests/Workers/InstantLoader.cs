using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner.Experts;

namespace Router.Api.Tests.Workers;

/// <summary>Experts that answer at once; each test says which tokenizer a name has.</summary>
internal sealed class InstantLoader : IExpertLoader
{
    public Func<ExpertId, string> Tokenizer { get; set; } = _ => "common";

    /// <summary>What they have in common where their tokenizers are not quite the same.</summary>
    public string? Family { get; set; }

    public Func<ExpertId, bool> IsEncoder { get; set; } = _ => false;

    public Func<ExpertId, long> MemoryBytes { get; set; } = _ => 1;

    /// <summary>Awaited by every step and every load.</summary>
    public Task StepGate { get; set; } = Task.CompletedTask;

    /// <summary>Of its experts, as lately measured.</summary>
    public ExpertSpeed? Speed { get; set; }

    /// <summary>Of a load while it waits at its gate.</summary>
    public float Progress { get; set; }

    public Func<ExpertId, Task> LoadGate { get; set; } = _ => Task.CompletedTask;

    /// <summary>Of the experts that are loaded from now on.</summary>
    public Task? Broken { get; set; }

    public ModelCard Inspect(ExpertSpec spec, long mostBytes) => new()
    {
        Name = spec.Id.Value,
        ModelPath = spec.ModelPath,
        TokenizerFingerprint = Tokenizer(spec.Id),
        Family = Family,
        VocabularySize = 100,
        ContextLength = 100,
        Parameters = 1,
        MemoryBytes = MemoryBytes(spec.Id),
        TokensPerSecond = 0,
        PromptTokensPerSecond = 0,
        EmbeddingsOnly = IsEncoder(spec.Id),
    };

    public async Task<IExpertBackend> LoadAsync(ExpertSpec spec, long mostBytes, IProgress<float> progress, CancellationToken cancellationToken)
    {
        progress.Report(Progress);
        await LoadGate(spec.Id).WaitAsync(cancellationToken);
        return new Backend(this, spec);
    }

    private sealed class Backend(InstantLoader loader, ExpertSpec spec) : IExpertBackend
    {
        public ModelCard Card { get; } = loader.Inspect(spec, 0) with { TokensPerSecond = 1, PromptTokensPerSecond = 1 };

        public ExpertSpeed? Speed => loader.Speed;

        public Task? Broken { get; } = loader.Broken;

        public int ActiveSessions => 0;

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            await loader.StepGate.WaitAsync(cancellationToken);
            reply.Reset(request.Session, request.Turn);
            reply.AddDistribution().Add(request.Tokens[^1], 0f);
        }

        public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => Task.FromResult<float[]>([1f, 0f]);

        public void Release(SessionId session)
        {
        }

        public Task DrainAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public ValueTask DisposeAsync() => default;
    }
}
