using Mesh.Ensemble.TokenLoop;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class PromptLookupTests
{
    /// <summary>Of a draft token with ggml's kernels on a CPU.</summary>
    private const double Cost = 0.55;

    [Fact]
    public void The_longest_match_wins_over_the_newest() =>
        Assert.Equal([5, 6], new PromptLookup().Guess([1, 2, 3, 4, 5, 6, 9, 3, 4, 7, 8, 1, 2, 3, 4], [], limit: 2, new(0)).ToArray());

    [Fact]
    public void Of_equal_matches_the_usual_sequel_wins_over_the_newest() =>
        Assert.Equal([5], new PromptLookup().Guess([1, 5, 1, 5, 10, 11, 12, 1, 6, 13, 14, 15, 16, 17, 18, 19, 1], [], limit: 1, new(0)).ToArray());

    [Fact]
    public void A_copy_is_found_again_one_token_behind_a_change() =>
        Assert.Equal([7, 8], new PromptLookup().Guess([1, 2, 3, 4, 5, 6, 7, 8, 6, 20, 1, 2, 3, 4, 50, 6], [], limit: 2, new(0)).ToArray());

    [Fact]
    public void A_match_of_one_token_is_drafted_only_where_rows_are_cheap()
    {
        Assert.NotEmpty(new PromptLookup().Guess([1, 2, 3, 1], [], limit: 8, new(0.1)).ToArray());
        Assert.Empty(new PromptLookup().Guess([1, 2, 3, 1], [], limit: 8, new(Cost)).ToArray());
    }

    [Fact]
    public void Nothing_is_drafted_where_rounds_seldom_go_on_behind_a_draft()
    {
        int[] text = [.. Enumerable.Range(0, 60), .. Enumerable.Range(0, 40)];
        Assert.NotEmpty(new PromptLookup().Guess(text, [], limit: 8, new(0.6)).ToArray());
        Assert.Empty(new PromptLookup().Guess(text, [], limit: 8, new(0.6), goesOn: 0.5).ToArray());
    }

    [Fact]
    public void A_match_at_the_end_repeats_itself() => Assert.Equal([1, 2, 1, 2, 1], new PromptLookup().Guess([7, 1, 2, 1, 2], [], limit: 5, new(0)).ToArray());

    [Fact]
    public void A_copied_text_takes_far_less_than_a_round_a_token()
    {
        var random = new Random(1);
        int[] text = [.. Enumerable.Range(0, 200).Select(_ => random.Next(1000))];
        Assert.InRange(CostOf(text, text), 0, 0.65);
    }

    /// <summary>With so few different tokens there is nearly always a match, and it says nothing.</summary>
    [Theory, InlineData(3), InlineData(8), InlineData(30)]
    public void Text_that_cannot_be_looked_up_costs_at_most_three_percent_more(int vocabulary)
    {
        var random = new Random(vocabulary);
        Assert.InRange(CostOf([0], [.. Enumerable.Range(0, 1000).Select(_ => random.Next(vocabulary))]), 0.9, 1.03);
    }

    /// <summary>Of one token of the answer, in rounds without drafts.</summary>
    private static double CostOf(int[] prompt, int[] answer)
    {
        var (lookup, cost) = (new PromptLookup(), 0.0);
        int[] text = [.. prompt, .. answer];
        for (var count = prompt.Length; count < text.Length;)
        {
            var draft = lookup.Guess(text.AsSpan(0, count), [], Math.Min(16, text.Length - count - 1), new(Cost));
            var drawn = draft.CommonPrefixLength(text.AsSpan(count)) + 1;
            cost += 1 + Cost * draft.Length;
            lookup.Learn(text.AsSpan(count, drawn));
            count += drawn;
        }
        return cost / answer.Length;
    }
}
