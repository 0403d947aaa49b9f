using Mesh.Contracts.Steps;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class TextDraftsTests
{
    /// <summary>A round with all drafts right brings so many tokens.</summary>
    private const int Full = StepLimits.Drafts + 1;

    private static readonly int[] File = Lines(new(1), 60);

    [Theory, InlineData(0.04), InlineData(0.2)]
    public void A_right_prediction_gives_full_rounds_from_the_first_token_on(double cost)
    {
        var replay = new Replay(File, cost);
        replay.Write(File);
        Assert.All(replay.Sent.SkipLast(1), sent => Assert.Equal(StepLimits.Drafts, sent));
        Assert.Equal((File.Length - replay.Sent.Count, 0), (replay.Accepted, replay.Rejected));
    }

    [Theory, InlineData("insert"), InlineData("delete"), InlineData("replace"), InlineData("repeat"), InlineData("move"), InlineData("preface")]
    public void Full_rounds_resume_within_a_few_tokens_of_an_edit(string edit)
    {
        for (var seed = 0; seed < 50; seed++)
        {
            var random = new Random(seed);
            var (file, at, count) = (Lines(random, 60), random.Next(100, 250), random.Next(1, 60));
            int[] added = edit is "insert" or "replace" or "preface" ? [.. Lines(random, 12).Take(count)] : [];
            int[] answer = edit switch
            {
                "insert" => [.. file[..at], .. added, .. file[at..]],
                "repeat" => [.. file[..at], .. file[(at - count)..]],
                "move" => [.. file[at..], .. file[..at]],
                "preface" => [.. added, .. file],
                _ => [.. file[..at], .. added, .. file[(at + count)..]],
            };
            var replay = new Replay(file, cost: 0.2);
            replay.Write(answer);
            var lost = replay.Sent.Count - added.Length - answer.Length / Full;
            Assert.True(lost <= 8, $"Seed {seed} takes {lost} more rounds.");
        }
    }

    [Fact]
    public void The_cursor_tells_equal_passages_apart()
    {
        var passage = Lines(new(2), 8);
        int[] file = [.. Enumerable.Range(0, 10).SelectMany(n => passage.Append(5000 + n))];
        var replay = new Replay(file, cost: 0.2);
        replay.Write([.. file[..200], 9999, .. file[201..]]);
        Assert.InRange(replay.Rejected, 1, 2 * StepLimits.Drafts);
    }

    [Fact]
    public void The_prediction_wins_over_the_old_file_in_the_prompt()
    {
        int[] changed = [.. File.Select((token, i) => i % 50 == 49 ? 5000 + i : token)];
        var replay = new Replay(changed, cost: 0.2, prompt: File);
        replay.Write(changed);
        Assert.Equal(changed.Length / Full + 1, replay.Sent.Count);
    }

    [Fact]
    public void A_wrong_prediction_costs_little_and_soon_lets_a_stream_begin()
    {
        var (with, without) = (new Replay(File, cost: 0.2), new Replay([], cost: 0.2));
        with.Write(Lines(new(3), 100));
        without.Write(Lines(new(3), 100));
        Assert.InRange(with.Sent.Sum(sent => 1 + 0.2 * sent) / without.Sent.Sum(sent => 1 + 0.2 * sent), 0, 1.04);
        Assert.InRange(with.Awaited, 1, 24);
    }

    [Fact]
    public void An_untrusted_voter_gets_nothing_of_the_prediction()
    {
        int[] file = [.. Enumerable.Range(100, 100)];
        var replay = new Replay(file, cost: 0, isTrusted: false);
        replay.Write(file);
        Assert.Equal((0, 0), (replay.Sent.Sum(), replay.Awaited));
    }

    [Fact]
    public void Drafts_end_before_an_id_that_is_no_token() =>
        Assert.Equal([5, 6], new TextDrafts(Request([1], [5, 6, int.MaxValue, 7]), new([1])).Guess([], 16, new(0), 1, isTrusted: true).ToArray());

    [Fact]
    public void The_place_is_found_again_after_tokens_were_taken_back()
    {
        var text = new SessionText([1]);
        var drafts = new TextDrafts(Request([1], File), text);
        Array.ForEach(File[..200], token => text.Append(token, 0));
        drafts.Guess([], 16, new(0), 1, isTrusted: true);
        text.Cut(100, [1]);
        Assert.Equal(File[100..116], drafts.Guess([], 16, new(0), 1, isTrusted: true).ToArray());
    }

    [Fact]
    public void Guessing_allocates_nothing()
    {
        var replay = new Replay(File, cost: 0.2);
        replay.Write([.. File[..100], .. Lines(new(4), 10), .. File[130..]]);
        Assert.Equal(0, replay.Allocated);
    }

    /// <summary>Like code: each line begins and ends alike, and a few tokens are common.</summary>
    private static int[] Lines(Random random, int count) => [.. Enumerable.Range(0, count).SelectMany(_ =>
        Enumerable.Range(0, random.Next(2, 12)).Select(_ => 10 + (int)Math.Pow(2000, random.NextDouble())).Prepend(2).Append(3))];

    private static GenerationRequest Request(int[] prompt, int[] prediction) => new() { Prompt = prompt, Prediction = prediction, EndTokens = new HashSet<int>() };

    /// <summary>Rounds of an expert that writes a given answer.</summary>
    private sealed class Replay(int[] prediction, double cost, int[]? prompt = null, bool isTrusted = true)
    {
        public List<int> Sent { get; } = [];
        public int Accepted { get; private set; }
        public int Rejected { get; private set; }
        public int Awaited { get; private set; }

        /// <summary>By the guesses after the first few.</summary>
        public long Allocated { get; private set; }

        public void Write(int[] answer)
        {
            var request = Request(prompt ?? [1], prediction) with { OnPredicted = (right, wrong) => (Accepted, Rejected) = (Accepted + right, Rejected + wrong) };
            var (text, costs) = (new SessionText(request.Prompt.Span), new RoundCosts(cost));
            var drafts = new TextDrafts(request, text);
            while (text.Answered < answer.Length)
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                var guess = drafts.Guess([], Math.Min(StepLimits.Drafts, answer.Length - text.Answered - 1), costs, 1, isTrusted);
                Allocated += Sent.Count < 10 ? 0 : GC.GetAllocatedBytesForCurrentThread() - before;
                var drawn = answer.AsSpan(text.Answered, guess.CommonPrefixLength(answer.AsSpan(text.Answered)) + 1);
                foreach (var token in drawn)
                    text.Append(token, 0);
                Sent.Add(guess.Length);
                Awaited += drafts.AwaitsPrediction ? 1 : 0;
                drafts.Learn(drawn, guess);
            }
        }
    }
}
