using System.Text;
using CsCheck;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;
using Mesh.Sampling;

namespace Mesh.Ensemble.Tests.Sampling;

/// <summary>DRY, XTC, dynamic temperature and Mirostat, against their formulas.</summary>
public sealed class LlamaSamplerTests
{
    private static readonly double[] Chances = [0.4, 0.25, 0.2, 0.1, 0.05];

    [Fact]
    public void Dry_takes_from_each_token_what_its_longest_repetition_costs() => Gen.Select(Gen.Int[0, 2].Array[0, 60], Gen.Int[1, 4], Gen.Int[1, 40], Gen.Int[0, 60])
        .Sample((text, allowed, window, cut) =>
        {
            var sampler = new Sampler(new() { Dry = new(0.5f, 1.1f, allowed, window, []) }, text.AsSpan(0, Math.Min(cut, text.Length)), 1);
            foreach (var token in text.Skip(cut))
                sampler.Accept(token);
            var seen = text.TakeLast(window).ToArray();
            var longest = Enumerable.Range(0, Chances.Length).Select(token => Enumerable.Range(0, seen.Length).Where(at => seen[at] == token)
                .Select(at => seen[..at].Reverse().Zip(seen.Reverse()).TakeWhile(pair => pair.First == pair.Second).Count()).DefaultIfEmpty().Max());
            AssertDrawsBy(Chances.Zip(longest, (chance, length) => length < allowed ? chance : chance * Math.Exp(-0.5 * Math.Pow(1.1, length - allowed))), sampler);
        });

    // The tokens are the letters a to e, and the text is "abcd abc".
    [Theory, InlineData("x", 2), InlineData("a", 1), InlineData("ab", 0), InlineData("d", 0)]
    public void A_breaker_ends_a_repetition_and_is_never_penalized(string breaker, double penalty)
    {
        var sampler = new Sampler(new() { Dry = new(1, 2, 2, 64, [Encoding.UTF8.GetBytes(breaker)]) }, [0, 1, 2, 3, 0, 1, 2], 1, vocabulary: new Letters());
        AssertDrawsBy(Chances.Select((chance, token) => token == 3 ? chance * Math.Exp(-penalty) : chance), sampler);
    }

    [Theory, InlineData(0.15f, 2), InlineData(0.3f, 0), InlineData(0f, 4)]
    public void Xtc_keeps_the_last_token_above_its_threshold_and_the_temperature_comes_after_it(float threshold, int first) =>
        AssertDrawsBy(Chances.Select((chance, token) => token < first ? 0 : chance * chance), new(new() { Xtc = new(1, threshold), Temperature = 0.5f }, [], 1));

    [Fact]
    public void Xtc_acts_as_often_as_asked_and_the_same_for_a_seed()
    {
        var options = new SamplingOptions { Xtc = new(0.25f, 0.15f), Temperature = 0, Seed = 3 };
        var tokens = Draw(options, Chances, 4000);
        Assert.Equal([0, 2], tokens.Distinct().Order());
        Assert.InRange(tokens.Count(token => token == 2), 900, 1100);
        Assert.Equal(tokens, Draw(options, Chances, 4000));
    }

    [Fact]
    public void A_dynamic_temperature_follows_the_entropy_of_what_truncation_left()
    {
        var left = Chances[..3].Select(chance => chance / 0.85).ToArray();
        var temperature = 0.5 + Math.Pow(-left.Sum(chance => chance * Math.Log(chance)) / Math.Log(3), 2);
        AssertDrawsBy([.. left.Select(chance => Math.Pow(chance, 1 / temperature)), 0, 0], new(new() { DynamicTemperature = new(0.5f, 2), TopK = 3 }, [], 1));
    }

    [Theory, InlineData(1, 2f), InlineData(1, 4f), InlineData(2, 2f), InlineData(2, 4f)]
    public void Mirostat_keeps_the_mean_surprisal_at_its_target(int version, float tau)
    {
        var zipf = Enumerable.Range(1, 200).Select(rank => Math.Pow(rank, -1.1)).ToArray();
        var (mixture, sampler) = (Mixed([.. zipf.Select(weight => weight / zipf.Sum())]), new Sampler(new() { Mirostat = new(version, tau, 0.1f), TopK = 1 }, [], 1));
        var surprisals = Enumerable.Range(0, 3000).Select(position =>
        {
            sampler.Prepare(mixture);
            var token = sampler.Draw(7, position);
            var surprisal = -Math.Log2(sampler.Probability(token));
            sampler.Accept(token);
            return surprisal;
        });
        Assert.Equal(tau, surprisals.Average(), 0.05);
    }

    private static int[] Draw(SamplingOptions options, double[] chances, int count)
    {
        var (sampler, mixture, tokens) = (new Sampler(options, [], 0), Mixed(chances), new int[count]);
        for (var i = 0; i < count; i++)
        {
            sampler.Prepare(mixture);
            sampler.Accept(tokens[i] = sampler.Draw(7, i));
        }
        return tokens;
    }

    private static void AssertDrawsBy(IEnumerable<double> weights, Sampler sampler)
    {
        var expected = weights.ToArray();
        sampler.Prepare(Mixed(Chances));
        Assert.All(expected.Index(), weight => Assert.Equal(weight.Item / expected.Sum(), sampler.Probability(weight.Index), 1e-4));
    }

    private static Mixture Mixed(double[] chances)
    {
        var distribution = new SparseDistribution();
        foreach (var (token, chance) in chances.Index())
            distribution.Add(token, (float)Math.Log(chance));
        var mixture = new Mixture(chances.Length);
        mixture.Mix([distribution], [1], MixMode.Arithmetic);
        return mixture;
    }

    private sealed class Letters : IVocabulary
    {
        public int VocabularySize => Chances.Length;

        public IReadOnlySet<int> EndTokens { get; } = new HashSet<int>();

        public ReadOnlySpan<byte> Piece(int token) => "abcde"u8.Slice(token, 1);

        public int[] Encode(string text, bool addSpecial = false, bool parseSpecial = false) => [.. text.Select(letter => letter - 'a')];

        public string Decode(ReadOnlySpan<int> tokens) => string.Concat(tokens.ToArray().Select(token => (char)('a' + token)));

        public string DecodeWhole(ReadOnlySpan<int> tokens) => Decode(tokens);
    }
}
