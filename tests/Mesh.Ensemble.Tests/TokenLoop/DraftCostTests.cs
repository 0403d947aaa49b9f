using Xunit.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>Speeds are multiples of the speed without drafts.</summary>
public sealed class DraftCostTests(ITestOutputHelper output)
{
    private const int Seeds = 5, Tokens = 256;
    private readonly Random _random = new(1);

    [Theory]
    [InlineData("repacked", "head", false), InlineData("repacked", "model", false), InlineData("repacked", "model", true)]
    [InlineData("linear", "head", true), InlineData("linear", "model", false), InlineData("serial", "model", false)]
    [InlineData("gpu", "head", true), InlineData("gpu", "model", false)]
    public void Poor_drafts_cost_at_most_a_twentieth(string device, string drafter, bool isRecurrent)
    {
        var speeds = new List<double>();
        foreach (var (acceptance, prompt) in new[] { (0, 30), (0.3, 30), (0.5, 30), (0.65, 30), (0.4, 1500) })
            speeds.Add(Speed($"{acceptance} after {prompt}", device, drafter, isRecurrent, e => e.Answer(Text(prompt), Text(), acceptance)));
        Assert.All(speeds, speed => Assert.InRange(speed, 0.95, 10));
    }

    /// <summary>The last number is the speed at the best fixed depth.</summary>
    [Theory, InlineData("repacked", "head", 1.64), InlineData("repacked", "model", 1.55), InlineData("gpu", "head", 2.03)]
    public void Good_drafts_gain_nearly_what_the_best_depth_would(string device, string drafter, double best) =>
        Assert.InRange(Speed("good", device, drafter, false, expert => expert.Answer(Text(30), Text(), 0.85)), 0.88 * best, 10);

    [Fact]
    public void Three_drafts_are_preferred_where_two_cost_more()
    {
        var expert = new PricedExpert("repacked", "head", isRecurrent: true, seed: 1);
        expert.Answer(Text(30), Text(1000), 0.8);
        Assert.InRange(expert.Steps[3], 0.8 * expert.Steps.Sum(), 1000);
    }

    [Fact]
    public void Drafts_come_back_when_the_text_gets_easier() => Assert.InRange(Speed("easier", "repacked", "head", false, expert =>
    {
        output.WriteLine($"hard {expert.Answer(Text(30), Text(), 0.2):0.000}");
        return expert.Answer(Text(30), Text(512), 0.9);
    }), 1.3, 10);

    [Theory, InlineData("repacked", "none", false, 3), InlineData("repacked", "none", true, 2.8), InlineData("repacked", "head", true, 2.5)]
    [InlineData("gpu", "none", true, 6), InlineData("linear", "none", true, 1.5), InlineData("serial", "none", true, 0.95)]
    public void A_repeated_prompt_is_written_in_long_batches(string device, string drafter, bool isRecurrent, double least)
    {
        var text = Text();
        Assert.InRange(Speed("copy", device, drafter, isRecurrent, expert => expert.Answer([.. text, 1], text, 0.9)), least, 17);
    }

    [Theory, InlineData(6, 0.95), InlineData(12, 1.05), InlineData(40, 1.5)]
    public void A_copy_with_changes_allows_for_the_rejections_of_a_recurrent_model(int distance, double least) =>
        Assert.InRange(Speed("changed", "repacked", "none", true, expert =>
        {
            var text = Text();
            return expert.Answer(text, [.. text.Select(token => _random.Next(distance) == 0 ? Text(1)[0] : token)]);
        }), least, 17);

    private int[] Text(int tokens = Tokens) => [.. Enumerable.Range(0, tokens).Select(_ => _random.Next(1, PricedExpert.Vocabulary))];

    /// <summary>The lower of two means: of the first answers of new replicas, and of their later ones.</summary>
    private double Speed(string name, string device, string drafter, bool isRecurrent, Func<PricedExpert, double> answer)
    {
        var experts = Enumerable.Range(0, Seeds).Select(seed => new PricedExpert(device, drafter, isRecurrent, seed)).ToList();
        double[] first = [.. experts.Select(answer)], later = [.. experts.Concat(experts).Select(answer)];
        output.WriteLine($"{name}: first {first.Average():0.000}, later {later.Average():0.000}, worst {first.Concat(later).Min():0.000}");
        return Math.Min(first.Average(), later.Average());
    }
}
