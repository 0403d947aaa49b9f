using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Sampling;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>Relatives whose vocabularies differ by padding. A toy expert fails when it is sent a token that it lacks.</summary>
public sealed class PaddingTests
{
    private const int Small = 20, Large = 30;

    private static readonly GenerationRequest Request = new()
    {
        Prompt = new[] { 1, 2 },
        EndTokens = new HashSet<int>(),
        MaxTokens = 80,
        Trace = true,
        TopLogProbabilities = Small,
        Sampling = new() { Seed = 3 },
    };

    private readonly ToyExpert _small = new(ExpertId.Parse("small"), new(Small, 1)), _large = new(ExpertId.Parse("large"), new(Large, 2));

    [Theory]
    [InlineData(false, MixMode.Arithmetic, 0), InlineData(true, MixMode.Arithmetic, 6), InlineData(false, MixMode.Geometric, 6), InlineData(true, MixMode.Geometric, 0)]
    public void Relatives_are_mixed_over_the_tokens_that_all_have(bool largeFirst, MixMode mix, int speculation)
    {
        var pool = largeFirst ? SimulatedPool.Of(_large, _small) : SimulatedPool.Of(_small, _large);
        var request = Request with { Sampling = new() { Seed = 3, LogitBias = new Dictionary<int, float> { [Large - 1] = 100 } } };
        var text = new List<int> { 1, 2 };
        foreach (var next in Run(pool, request, new() { Mix = mix, Speculation = speculation, Gate = GateKind.Uniform, Deterministic = true }))
        {
            AssertMixed(next, Small);
            var (small, large) = (Common(_small), Common(_large));
            var mixed = small.Zip(large, (a, b) => mix == MixMode.Arithmetic ? a + b : Math.Sqrt(a * b)).ToArray();
            Assert.Equal(Math.Log(mixed[next.Token] / mixed.Sum()), next.LogProbability, 1e-3);
            Assert.Equal(1, next.Top!.Sum(chance => Math.Exp(chance.LogProbability)), 1e-3);
            text.Add(next.Token);
        }

        double[] Common(ToyExpert expert)
        {
            var row = expert.Model.LogProbabilities(text.ToArray())[..Small].Select(log => Math.Exp(log)).ToArray();
            return [.. row.Select(chance => chance / row.Sum())];
        }
    }

    [Fact]
    public void A_member_that_lacks_a_token_of_the_prompt_is_not_asked()
    {
        Assert.Equal(Request.MaxTokens, Run(SimulatedPool.Of(_small, _large), Request with { Prompt = new[] { 1, Small } }).Count());
        Assert.Equal(0, _small.Steps);
        Assert.Throws<ArgumentException>(() => Run(SimulatedPool.Of(_small, _large), Request with { Prompt = new[] { Large } }).Count());
    }

    [Fact]
    public void A_smaller_relative_that_joins_in_the_answer_ends_the_padding()
    {
        var pool = SimulatedPool.Of(_large);
        var request = Request with { Sampling = new() { Temperature = 0, LogitBias = Enumerable.Range(0, Small).ToDictionary(token => token, _ => 100f) } };
        var last = default(TokenEvent);
        foreach (var (i, next) in Run(pool, request, new() { Speculation = 0 }).Index())
        {
            if (i == 3)
                pool.Peers = pool.Peers.AddRange(SimulatedPool.Of(_small).Peers);
            last = next;
        }
        AssertMixed(last, Small);
    }

    [Fact]
    public async Task Two_files_are_mixed_with_either_tokenizer_and_a_machine_can_take_away_only_padding()
    {
        using var folder = new TemporaryFolder();
        var (plain, padded) = (Checkout.Model("arithmetic"), Path.Combine(folder.Path, "padded.gguf"));
        using var tokenizer = ModelTokenizer.Load(plain);
        PaddedModel.Write(plain, padded, padding: 128);
        using var paddedTokenizer = ModelTokenizer.Load(padded);
        await using var small = await LoadAsync("small", plain);
        await using var large = await LoadAsync("large", padded);
        var size = tokenizer.VocabularySize;
        var request = Request with { Prompt = tokenizer.Encode("17 + 25 = "), MaxTokens = 6, Vocabulary = paddedTokenizer };
        var biased = request with { Sampling = new() { Seed = 3, LogitBias = new Dictionary<int, float> { [size] = 100 } } };
        var joined = small.Card with { ModelPath = ModelSource.OnMachine("sam").ModelPath };

        Assert.All(await RunAsync(biased, new(large.Card, large), new(joined, small)), next => AssertMixed(next, size));
        Assert.All(await RunAsync(biased with { Vocabulary = tokenizer }, new(small.Card, small), new(large.Card, large)), next => AssertMixed(next, size));
        Assert.All(await RunAsync(biased with { Vocabulary = tokenizer }, new ExpertPeer(large.Card, large)), next => Assert.InRange(next.Token, 0, size - 1));
        Assert.All(await RunAsync(biased, new(large.Card, large), new(joined with { VocabularySize = size - 1 }, small)), next => Assert.Equal(size, next.Token));

        static Task<LlamaExpert> LoadAsync(string name, string path) =>
            LlamaExpert.LoadAsync(new() { Id = ExpertId.Parse(name), ModelPath = path, Threads = 1 }, new(), NullLogger.Instance);

        static ValueTask<List<TokenEvent>> RunAsync(GenerationRequest request, params ExpertPeer[] peers) =>
            Loop(new SimulatedPool(peers), new() { MinimumDeadline = TimeSpan.FromMinutes(1) }).RunAsync(request).ToListAsync();
    }

    private static void AssertMixed(TokenEvent next, int size)
    {
        Assert.Equal(2, next.Trace!.Votes.Count(vote => vote.Dropped is null));
        Assert.All(next.Top!.Select(chance => chance.Token).Append(next.Token), token => Assert.InRange(token, 0, size - 1));
    }

    private static IEnumerable<TokenEvent> Run(IExpertPool pool, GenerationRequest request, EnsembleOptions? options = null) =>
        Loop(pool, options ?? new()).RunAsync(request).ToBlockingEnumerable();

    private static EnsembleTokenLoop Loop(IExpertPool pool, EnsembleOptions options) => new(pool, options, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);
}
