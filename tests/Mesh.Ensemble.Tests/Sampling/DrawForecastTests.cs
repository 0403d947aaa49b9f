using System.Runtime.CompilerServices;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;
using Mesh.Sampling;

namespace Mesh.Ensemble.Tests.Sampling;

public sealed class DrawForecastTests
{
    private const int Vocabulary = 12;

    private static readonly SamplingOptions Options = new()
    {
        Temperature = 0.8f,
        TopK = 6,
        PresencePenalty = 0.7f,
        FrequencyPenalty = 0.2f,
        RepetitionPenalty = 1.2f,
        PenaltyWindow = 9,
        Dry = new(0.8f, 1.75f, 1, 20, ["\n"u8.ToArray()]),
        Xtc = new(0.5f, 0.1f),
    };

    [Theory, InlineData(false), InlineData(true)]
    public void Wrong_guesses_leave_no_trace_in_later_draws(bool hasMirostat)
    {
        var (random, mixture, options) = (new Random(1), new Mixture(Vocabulary), Options with { Mirostat = hasMirostat ? new(2, 2, 0.3f) : null });
        List<int> text = [1, 2, 3, 1];
        var router = new Sampler(options, [.. text], seed: 5);
        var written = new DrawSettings(options, MixMode.Geometric, Vocabulary, text.Count, router.Key(0), router.Coin).Write();
        var forecast = new DrawForecast(DrawSettings.Read(written)!);
        while (text.Count < 400)
        {
            var distribution = DistributionOf(random);
            forecast.GoTo([.. text], router.MirostatLimit);
            var foreseen = forecast.Draw(distribution, mixture);
            for (var guesses = random.Next(15); guesses > 0; guesses--)
                forecast.Accept(random.Next(Vocabulary));
            router.Prepare(mixture);
            text.Add(router.Draw(router.Key(0), text.Count));
            router.Accept(text[^1]);
            Assert.Equal(text[^1], foreseen);
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_constraint_goes_back_with_the_guesses_and_reads_each_token_a_few_times_if_it_can_be_copied(bool canCopy)
    {
        var (random, mixture, count) = (new Random(1), new Mixture(Vocabulary), new StrongBox<int>());
        List<int> text = [1, 2];
        var router = new Sampler(Options, [.. text], seed: 5, new Checksum(new(), canCopy));
        var settings = new DrawSettings(Options, MixMode.Arithmetic, Vocabulary, text.Count, router.Key(0), router.Coin);
        var forecast = new DrawForecast(settings, newConstraint: () => new Checksum(count, canCopy));
        while (text.Count < 400)
        {
            forecast.GoTo([.. text], router.MirostatLimit);
            var foreseen = forecast.Draw(DistributionOf(random), mixture);
            // Drafts need not be allowed.
            for (var guesses = random.Next(4); guesses > 0; guesses--)
                forecast.Accept(random.Next(Vocabulary));
            router.Prepare(mixture);
            text.Add(router.Draw(router.Key(0), text.Count));
            router.Accept(text[^1]);
            Assert.Equal(text[^1], foreseen);
        }
        Assert.Equal(canCopy, count.Value < 5 * text.Count);
    }

    [Fact]
    public void Damaged_settings_are_refused_or_give_a_token_of_the_vocabulary()
    {
        var (random, whole) = (new Random(1), new DrawSettings(Options with { TopP = 0.9f }, MixMode.Arithmetic, Vocabulary, 1, 7).Write());
        Assert.Null(DrawSettings.Read(whole[..^5]));
        for (var i = 0; i < 3000; i++)
        {
            byte[] damaged = [.. whole];
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            if (DrawSettings.Read(damaged) is not { VocabularySize: <= Vocabulary } settings)
                continue;
            var forecast = new DrawForecast(settings);
            forecast.GoTo([1, 2, 1, 2], mirostatLimit: 0);
            Assert.InRange(forecast.Draw(DistributionOf(random), new(0)) ?? 0, 0, Vocabulary - 1);
        }
    }

    private static SparseDistribution DistributionOf(Random random)
    {
        var (distribution, weights) = (new SparseDistribution(), Enumerable.Range(0, Vocabulary).Select(_ => random.Next(1, 20)).ToArray());
        foreach (var (token, weight) in weights.Index())
            distribution.Add(token, MathF.Log((float)weight / weights.Sum()));
        return distribution;
    }

    /// <summary>What it allows depends on all tokens so far.</summary>
    private sealed class Checksum(StrongBox<int> accepted, bool canCopy) : ITokenConstraint
    {
        private int _sum;

        public bool Allows(int token) => (_sum + token) % 3 != 0;

        public ReadOnlySpan<int> Propose() => [];

        public void Accept(int token) => (_sum, accepted.Value) = (_sum + token + 1, accepted.Value + 1);

        public bool TryCopyTo(ITokenConstraint other)
        {
            ((Checksum)other)._sum = _sum;
            return canCopy;
        }
    }
}
