using Mesh.Contracts.Experts;
using Router.Api.Workers;

namespace Router.Api.Tests.Workers;

public sealed class TokenizerElectionTests
{
    private static readonly ModelCard Own = new()
    {
        Name = "own",
        ModelPath = "own.gguf",
        TokenizerFingerprint = "ab",
        VocabularySize = 100,
        ContextLength = 64,
        MemoryBytes = 1,
        Parameters = 1,
        TokensPerSecond = 1,
        PromptTokensPerSecond = 1,
    };

    private static readonly ModelCard Joined = Own with { ModelPath = MachineModel.Of("sam") };
    private readonly TokenizerElection _election = new(TimeSpan.Zero, TimeProvider.System);

    /// <summary>After a restart a machine is ready at once, while the mesh's own models still load.</summary>
    [Fact]
    public async Task A_machine_that_is_ready_first_does_not_set_the_tokenizer()
    {
        Assert.Contains("no tokenizer", await RejectsAsync(Joined));
        Assert.Null(await RejectsAsync(Own));
        Assert.Null(await RejectsAsync(Joined));
        Assert.Equal(Own.ModelPath, _election.ModelPath);
    }

    /// <summary>It would be asked for everybody's embeddings, with a tokenizer that the router cannot read.</summary>
    [Fact]
    public async Task A_machines_encoder_is_refused() => Assert.Contains("is an embedding model", await RejectsAsync(Joined with { EmbeddingsOnly = true }));

    private Task<string?> RejectsAsync(ModelCard card) => _election.RejectsAsync(ExpertId.Parse("one"), card, () => [ExpertState.Loading], CancellationToken.None);
}
