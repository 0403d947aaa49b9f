using Mesh.Inference.Decoding;
using Mesh.Inference.Windows;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

public sealed class BatchFitTests
{
    [Theory, InlineData(2, 4), InlineData(3, 4), InlineData(4, 4), InlineData(5, 4), InlineData(6, 4), InlineData(7, 4)]
    public void Where_rows_come_in_fours_a_batch_is_filled_or_cut(int tokens, int size) =>
        Assert.Equal(size, UsualSize(tokens, rows => rows / 4 * 114 + rows % 4 * 62));

    [Theory, InlineData(2), InlineData(3), InlineData(5), InlineData(7)]
    public void Where_they_do_not_it_stays_as_it_is(int tokens) => Assert.Equal(tokens, UsualSize(tokens, rows => 20 + 30 * rows));

    [Fact]
    public void It_is_filled_only_as_far_as_there_are_fillers_and_cut_only_if_it_may_be()
    {
        Assert.Equal(8, UsualSize(7, rows => rows / 4 * 114 + rows % 4 * 62, mayCut: false));
        Assert.Equal(2, UsualSize(2, rows => rows / 4 * 114 + rows % 4 * 62, fillers: 1));
    }

    /// <summary>Every size is measured now and then, so some batches are filled and cut on any machine.</summary>
    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("qwen3"), InlineData("gpt-oss"), InlineData("gemma4"), InlineData("qwen35"), InlineData("lfm2")]
    public async Task Fillers_and_cuts_change_no_answer(string family)
    {
        await using var expert = await Session.LoadAsync(TodayModels.Path(family), new() { Threads = 1, BatchWindow = WindowPolicy.AllExpected });
        foreach (var users in (int[])[3, 5, 7, 2])
        {
            int[][] prompts = [.. Enumerable.Range(0, users).Select(user => DraftedAnswer.Prompt(150 + user, seed: 10 * users + user))];
            var answers = await Task.WhenAll(prompts.Select(async prompt =>
            {
                var (session, tokens) = (new Session(expert), new List<int>());
                while (tokens.Count < 80)
                {
                    await (tokens is [.., var last] ? session.StepAsync(prompt.Length + tokens.Count - 1, [last]) : session.StepAsync(0, prompt));
                    tokens.Add(Session.Best(session.Reply.Distributions[0]));
                }
                session.Release();
                return new DraftedAnswer([.. tokens], 0, 0);
            }));
            await using var alone = await Session.LoadAsync(TodayModels.Path(family), new() { Threads = 1 });
            foreach (var (prompt, answer) in prompts.Zip(answers))
                await answer.AssertPlainAsync(new(alone), prompt);
        }
    }

    /// <summary>The size of at least nine batches in ten, under a noise of 10 %; 0 if there is none.</summary>
    private static int UsualSize(int tokens, Func<int, double> milliseconds, int fillers = 3, bool mayCut = true)
    {
        var (sizes, random, chosen) = (new BatchSizes(), new Random(1), new List<int>());
        while (chosen.Count < 1000)
        {
            chosen.Add(sizes.Choose(tokens, fillers, mayCut));
            sizes.Learn(chosen[^1], TimeSpan.FromMilliseconds(milliseconds(chosen[^1]) * (1 + random.NextDouble() / 10)));
        }
        return chosen.CountBy(size => size).FirstOrDefault(size => size.Value >= 900).Key;
    }
}
