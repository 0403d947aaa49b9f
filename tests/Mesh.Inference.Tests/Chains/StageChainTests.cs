using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Tests.Decoding;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Chains;

public sealed class StageChainTests
{
    private static readonly InferenceOptions SharedCache = new() { Threads = 1 };

    public static TheoryData<string> Families => ["llama", .. TodayModels.Families];

    /// <summary>Without rounding on the links, and with batches of one shape.</summary>
    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public async Task Every_cut_gives_the_very_answers_of_the_whole_model(string family)
    {
        var (path, options) = (PathOf(family), new InferenceOptions { Deterministic = true, Threads = 1, MaxContext = 512 });
        using var reader = new FreshReader(path);
        await using var whole = await Session.LoadAsync(path, options);
        var expected = await TalkAsync(whole, reader);
        Assert.NotEmpty(TestChain.CutsOf(path));
        foreach (var cuts in TestChain.CutsOf(path))
        {
            await using var chain = await TestChain.LoadAsync(path, cuts, file => Session.LoadAsync(file, options), isExact: true);
            var (found, last) = (await TalkAsync(chain, reader), chain.Stages[^1].Model.Plan);
            // llama.cpp computes only the wanted rows in a file's last layer. Before a layer of padding it computes all, with other kernels.
            if (last.Facts.Layers == last.Header.Stage!.Layers.Count)
                Assert.Equal(expected.Select(step => step.Wire), found.Select(step => step.Wire));
            foreach (var (right, row) in expected.SelectMany(step => step.Rows).Zip(found.SelectMany(step => step.Rows)))
                Assert.Equal(right.Values.Max(), row[right.MaxBy(token => token.Value).Key], 1e-4);
        }
    }

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public async Task Every_cut_answers_several_sessions_with_cached_turns_and_drafts_as_the_whole_model(string family)
    {
        var path = PathOf(family);
        using var reader = new FreshReader(path);
        await using var whole = await Session.LoadAsync(path, SharedCache);
        var expected = await TalkAsync(whole, reader);
        Assert.Contains(expected, step => step.Cached > 100);
        foreach (var cuts in TestChain.CutsOf(path))
        {
            await using var chain = await TestChain.LoadAsync(path, cuts, file => Session.LoadAsync(file, SharedCache));
            foreach (var (right, found) in expected.Zip(await TalkAsync(chain, reader)))
            {
                Assert.InRange(found.Cached, right.Cached - 16, int.MaxValue);
                Assert.Equal(right.Rows.Length, found.Rows.Length);
                foreach (var (row, other) in right.Rows.Zip(found.Rows))
                    Assert.All(row.Where(token => token.Value > -3), token => Assert.Equal(token.Value, other[token.Key], family == "llama" ? Session.Noise : 0.15));
            }
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task More_and_longer_prompts_than_may_be_on_their_way_are_all_answered()
    {
        var path = PathOf("qwen3");
        using var reader = new FreshReader(path);
        await using var chain = await TestChain.LoadAsync(path, TestChain.CutsOf(path)[^1], file => Session.LoadAsync(file, SharedCache));
        var prompts = Enumerable.Range(0, 7).Select(seed => reader.Message(new(seed), seed < 2 ? 2300 : 100)).ToArray();
        foreach (var (prompt, reply) in prompts.Zip(await Task.WhenAll(prompts.Select(prompt => new Session(chain).StepAsync(0, prompt)))))
            Session.AssertNear(reader.LastRows(prompt)[0], reply.Distributions[0]);
    }

    [Fact]
    public async Task A_stage_that_has_lost_a_session_has_the_whole_text_sent_again()
    {
        await using var chain = await TestChain.LoadAsync(TestModels.Arithmetic, [1, 3], file => Session.LoadAsync(file, SharedCache));
        var session = new Session(chain);
        await session.StepAsync(0, [5, 6, 7]);
        chain.Stages[1].Release(session.Id);
        await session.StepAsync(3, [8]);
        Assert.Equal((StepStatus.NeedFrom, 0), (session.Reply.Status, session.Reply.NeedFrom));
        Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, [5, 6, 7, 8])).Status);
        session.Release();
        await Eventually.HoldsAsync(() => chain.Stages.TrueForAll(stage => stage.ActiveSessions == 0));
    }

    [Fact]
    public async Task A_stage_does_not_answer_as_a_model_and_a_chain_refuses_what_a_model_would()
    {
        await using var chain = await TestChain.LoadAsync(TestModels.Arithmetic, [2], file => Session.LoadAsync(file, new() { MaxContext = 64 }));
        Assert.Equal(StepStatus.Refused, (await new Session(chain.Stages[^1]).StepAsync(0, [5])).Status);
        Assert.Equal(StepStatus.Refused, (await new Session(chain).StepAsync(0, [chain.Stages[^1].Card.VocabularySize])).Status);
        Assert.Equal(StepStatus.ContextFull, (await new Session(chain).StepAsync(0, new int[65])).Status);
        Assert.Equal(StepStatus.Ok, (await new Session(chain).StepAsync(0, new int[64], continuation: 4)).Status);
    }

    [Fact]
    public async Task A_token_is_timed_in_every_stage_and_link()
    {
        await using var chain = await TestChain.LoadAsync(TestModels.Arithmetic, [2], file => Session.LoadAsync(file));
        await new Session(chain).GreedyAsync([5, 6, 7], 3);
        Assert.All(chain.Chain.Links, link => Assert.True(link is { ComputeMilliseconds: > 0, LinkMilliseconds: > 0 }));
    }

    private static string PathOf(string family) => family == "llama" ? TestModels.Arithmetic : TodayModels.Path(family);

    /// <summary>Three chats at once. Each has two turns, with drafts of which one is rejected.</summary>
    private static async Task<Answer[]> TalkAsync(IExpertChannel expert, FreshReader reader) => [.. (await Task.WhenAll(Enumerable.Range(1, 3).Select(async seed =>
    {
        var (random, text, answers) = (new Random(seed), new List<int>(), new List<Answer>());
        foreach (var length in new[] { 50 * seed, 20 })
        {
            var session = new Session(expert);
            text.AddRange(reader.Message(random, length));
            await AskAsync(session, 0, drafts: 0);
            foreach (var drafts in new[] { 0, 4, 0 })
            {
                text.AddRange(random.GetItems(reader.Letters, 1 + drafts));
                await AskAsync(session, text.Count - 1 - drafts, drafts);
                if (drafts > 0)
                    text.RemoveAt(text.Count - 1);
            }
            session.Release();
        }
        return answers;

        async Task AskAsync(Session session, int from, int drafts)
        {
            var reply = await session.StepAsync(from, [.. text[from..]], drafts);
            // A recurrent model cannot take back a draft.
            if (reply.Status == StepStatus.NeedFrom)
                await session.StepAsync(0, [.. text], drafts);
            Assert.Equal(StepStatus.Ok, reply.Status);
            answers.Add(Answer.Of(reply));
        }
    }))).SelectMany(answers => answers)];

    private sealed record Answer(int Cached, Dictionary<int, float>[] Rows)
    {
        public string Wire => string.Join('\n', Rows.Select(row => string.Join(' ', row.OrderBy(token => token.Key))));

        /// <summary>As a router gets it: the wire rounds log-probabilities.</summary>
        public static Answer Of(StepReply reply)
        {
            var buffer = new System.Buffers.ArrayBufferWriter<byte>();
            StepCodec.Write(reply, buffer);
            var bytes = buffer.WrittenSpan;
            Assert.True(StepCodec.TryRead(ref bytes, reply, out _));
            return new(reply.Cached, [.. reply.Distributions.ToArray().Select(row => row.Ids.ToArray().Zip(row.LogProbabilities.ToArray()).ToDictionary())]);
        }
    }
}
