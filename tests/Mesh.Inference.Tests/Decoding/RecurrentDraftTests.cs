using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Steps with drafts and continuations at an expert with recurrent layers.</summary>
public sealed class RecurrentDraftTests : IDisposable
{
    private readonly TemporaryFile _larger = new();
    private readonly Random _random = new(1);
    private FreshReader _fresh = null!;

    public static TheoryData<string> Families => RecurrentRollbackTests.Families;

    public void Dispose()
    {
        _fresh?.Dispose();
        _larger.Dispose();
    }

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public Task Random_drafts_of_several_sessions_never_lose_an_answer(string family) => PlayAsync(family, hasDraftModel: false);

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public Task Nor_do_they_with_snapshots_and_a_recurrent_draft_model(string family) => PlayAsync(family, hasDraftModel: true);

    [SkippableTheory, InlineData("qwen35", 3, 0), InlineData("qwen35", 8, 2), InlineData("granitehybrid", 3, 2)]
    public async Task A_rejection_reads_at_most_the_accepted_tokens_again_and_allocates_nothing(string family, int drafts, int again)
    {
        await using var expert = await LoadAsync(family, hasDraftModel: true);
        var (session, allocated) = (new Session(expert), new List<long>());
        await session.StepAsync(0, Letters(20));
        for (var round = 0; round < 12; round++)
        {
            var (tokens, bytes) = (expert.DecodedTokens, expert.AllocatedBytes);
            await session.StepAsync(20 + 2 * round, Letters(1 + drafts), drafts);
            Assert.Equal(1 + drafts + (round > 0 ? again : 0), expert.DecodedTokens - tokens);
            allocated.Add(expert.AllocatedBytes - bytes);
        }
        Assert.InRange(allocated.Count(bytes => bytes == 0), 6, 12);
    }

    [SkippableTheory, InlineData(false), InlineData(true)]
    public async Task The_next_turn_finds_an_answer_that_ended_with_wrong_drafts(bool hasDraftModel)
    {
        await using var expert = await LoadAsync("qwen35", hasDraftModel);
        var (session, text) = (new Session(expert), Letters(300));
        await session.StepAsync(0, text[..100]);
        await session.StepAsync(100, text[100..299]);
        await session.StepAsync(299, [text[299], .. Letters(3)], drafts: 3);
        session.Release();
        await new Session(expert).StepAsync(0, Letters(30));
        var reply = await new Session(expert).StepAsync(0, text = [.. text, _fresh.EndOfMessage, .. Letters(3)]);
        Assert.InRange(reply.Cached, 299, 300);
        AssertFresh(text, reply);
    }

    [SkippableTheory, InlineData(false), InlineData(true), Trait("Suite", "Full")]
    public async Task A_long_stream_of_guesses_is_right_and_a_correction_stays_cheap(bool hasDraftModel)
    {
        await using var expert = await LoadAsync("qwen35", hasDraftModel);
        var (session, text) = (new Session(expert), Letters(20));
        await session.StepAsync(0, text, continuation: 1);
        foreach (var (guesses, wrong) in new[] { (1, 1), (7, 3), (100, 5), (4, 4), (40, 1) })
        {
            var corrected = text.Length;
            foreach (var guess in Letters(guesses))
            {
                await session.GoAheadAsync(guess, accepted: Math.Max(text.Length - 5, corrected));
                AssertFresh(text = [.. text, guess], session.Reply);
            }
            var (next, before) = (Letters(3), expert.DecodedTokens);
            await session.StepAsync(text.Length - wrong, next[..(1 + guesses % 3)], drafts: guesses % 3, continuation: 1);
            AssertFresh(text = [.. text[..^wrong], .. next[..(1 + guesses % 3)]], session.Reply);
            Assert.InRange(expert.DecodedTokens - before, 1, 45);
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_long_run_of_continuations_is_right_and_a_rejection_stays_cheap()
    {
        await using var expert = await LoadAsync("qwen35", hasDraftModel: true);
        var (session, text) = (new Session(expert), Letters(20));
        session.Biases[_fresh.EndOfMessage] = -100;
        var reply = await session.StepAsync(0, text, continuation: 6);
        for (var round = 1; round <= 42; round++)
        {
            var (next, before) = (round % 20 == 0 ? Letters(1) : reply.Continuation.ToArray(), expert.DecodedTokens);
            Assert.Equal(6, reply.ContinuationCount);
            text = round % 20 == 0 ? text[..^3] : text;
            await session.StepAsync(text.Length, next, next.Length - 1, continuation: 6);
            AssertFresh(text = [.. text, .. next], reply);
            Assert.InRange(expert.DecodedTokens - before, 1, 50);
            // The draft model has the expert's weights, so only rounding can make it draft another token.
            for (var i = 1; i < next.Length; i++)
                Assert.InRange(reply.Distributions[i - 1].Find(next[i])!.Value - Top(reply.Distributions[i - 1]), -0.15, 0);
        }

        static float Top(SparseDistribution distribution) => distribution.Find(Session.Best(distribution))!.Value;
    }

    [SkippableFact]
    public async Task A_deterministic_expert_announces_no_rollback()
    {
        await using var expert = await Session.LoadAsync(TodayModels.Path("qwen35"), new() { Deterministic = true });
        Assert.True(expert.Card is { IsRecurrent: true, RollsBack: false });
    }

    private async Task PlayAsync(string family, bool hasDraftModel)
    {
        await using var expert = await LoadAsync(family, hasDraftModel);
        var chats = new List<(Session Session, List<int> Text, bool IsScored)>();
        for (var round = 0; round < 80; round++)
        {
            // The fifth session makes the cache grow.
            if (round % 12 == 0)
            {
                chats.Add((new(expert), [.. round % 24 == 0 ? [] : chats[0].Text, .. Letters(20)], chats.Count % 3 == 2));
                AssertFresh([.. chats[^1].Text], await chats[^1].Session.StepAsync(0, [.. chats[^1].Text]));
            }
            var asked = round % 4 == 2 ? chats.FindAll(_ => _random.Next(3) > 0) : [chats[(round + 2) / 4 % chats.Count]];
            await Task.WhenAll(asked.ConvertAll(chat =>
            {
                var drafts = _random.Next(_random.Next(3) == 0 ? StepLimits.Drafts + 1 : 4);
                var from = chat.Text.Count;
                chat.Text.AddRange(Letters(1 + drafts));
                return chat.Session.StepAsync(from, [.. chat.Text[from..]], drafts, chat.IsScored ? 1 + drafts : 0, _random.Next(5));
            }));
            foreach (var (session, text, _) in asked)
            {
                AssertFresh([.. text], session.Reply);
                var rejected = _random.Next(session.Reply.DistributionCount);
                text.RemoveRange(text.Count - rejected, rejected);
            }
        }
    }

    private int[] Letters(int count) => _random.GetItems(_fresh.Letters, count);

    private async Task<LlamaExpert> LoadAsync(string family, bool hasDraftModel)
    {
        var path = TodayModels.Path(family);
        _fresh = new(path);
        // A draft model must be smaller than its expert.
        _larger.Write([.. File.ReadAllBytes(path), .. new byte[4096]]);
        var draft = hasDraftModel ? path : null;
        var expert = await Session.LoadAsync(_larger.Path, new() { Threads = 1 }, spec => spec with { DraftModelPath = draft });
        Assert.True(expert.Card.RollsBack);
        return expert;
    }

    private void AssertFresh(int[] text, StepReply reply)
    {
        Assert.Equal(StepStatus.Ok, reply.Status);
        foreach (var (row, found) in _fresh.LastRows(text, reply.DistributionCount).Zip(reply.Distributions.ToArray()))
            for (var i = 0; i < found.Count; i++)
                if (row[found.Ids[i]] > -5)
                    Assert.Equal(row[found.Ids[i]], found.LogProbabilities[i], 0.15);
    }
}
