using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Drafts, and the continuations of a draft model.</summary>
public sealed class DraftTests : IDisposable
{
    private static readonly string Model = TestModels.Embedded("scripture");
    private static readonly int[] Prompt = Encode("And the LORD spake unto Moses, saying, Speak unto the");

    // The embedded models have one size, and a draft model must be smaller than its expert.
    private readonly TemporaryFile _larger = new TemporaryFile().Write([.. File.ReadAllBytes(Model), .. new byte[4096]]);

    public void Dispose() => _larger.Dispose();

    [Fact]
    public async Task Drafts_get_the_very_numbers_of_plain_steps()
    {
        await using var expert = await Session.LoadAsync(Model);
        var session = new Session(expert);
        int[] drafted = [(await session.StepAsync(0, Prompt, continuation: 1)).Continuation[0], 77, 78, 79];
        await AssertPlainAsync(expert, drafted, await session.StepAsync(Prompt.Length, drafted, drafts: 3));
    }

    [Fact]
    public async Task Tokens_that_it_had_guessed_one_by_one_do_not_change_the_batch_in_which_it_catches_up()
    {
        await using var expert = await Session.LoadAsync(Model);
        var (guessing, plain) = (new Session(expert), new Session(expert));
        int[] text = [.. await guessing.GreedyAsync(Prompt, 8), 77];
        await plain.StepAsync(0, Prompt);
        var before = expert.DecodedTokens;
        await guessing.StepAsync(Prompt.Length, text);
        Assert.Equal(text.Length, expert.DecodedTokens - before);
        await plain.StepAsync(Prompt.Length, text);
        Assert.Equal(plain.Reply.Distributions[0].LogProbabilities.ToArray(), guessing.Reply.Distributions[0].LogProbabilities.ToArray());
    }

    [Fact]
    public async Task A_draft_model_writes_the_continuation_and_goes_on_from_a_rejected_draft()
    {
        await using var expert = await Session.LoadAsync(_larger.Path, with: spec => spec with { DraftModelPath = Model });
        Assert.InRange(expert.Card.DraftCost, 0.9f, 1f);
        var expected = await new Session(expert).GreedyAsync(Prompt, 6);
        var (session, before) = (new Session(expert), expert.DecodedTokens);
        Assert.Equal(expected[..4], (await session.StepAsync(0, Prompt, continuation: 4)).Continuation.ToArray());
        Assert.Equal(Prompt.Length, expert.DecodedTokens - before);
        var reply = await session.StepAsync(Prompt.Length, [expected[0], expected[1], 77, 78], drafts: 3, continuation: 4);
        Assert.Equal(expected[2..], reply.Continuation.ToArray());
    }

    [Fact]
    public async Task A_draft_model_that_is_no_smaller_is_refused()
    {
        var tooLarge = await Assert.ThrowsAsync<ModelLoadException>(() => Session.LoadAsync(Model, with: spec => spec with { DraftModelPath = _larger.Path }));
        Assert.Contains("no smaller", tooLarge.Message);
    }

    [SkippableFact]
    public async Task A_draft_model_of_another_family_is_refused()
    {
        var model = TestModels.SmolLm();
        Assert.Contains("different vocabulary",
            (await Assert.ThrowsAsync<ModelLoadException>(() => Session.LoadAsync(model, with: spec => spec with { DraftModelPath = Model }))).Message);
    }

    private static async Task AssertPlainAsync(LlamaExpert expert, int[] tokens, StepReply reply)
    {
        var plain = new Session(expert);
        await plain.StepAsync(0, Prompt);
        Assert.Equal(tokens.Length, reply.DistributionCount);
        for (var i = 0; i < tokens.Length; i++)
        {
            await plain.StepAsync(Prompt.Length + i, [tokens[i]]);
            Assert.Equal(plain.Reply.Distributions[0].Ids.ToArray(), reply.Distributions[i].Ids.ToArray());
            Assert.Equal(plain.Reply.Distributions[0].LogProbabilities.ToArray(), reply.Distributions[i].LogProbabilities.ToArray());
        }
    }

    private static int[] Encode(string text)
    {
        using var tokenizer = ModelTokenizer.Load(Model);
        return tokenizer.Encode(text, addSpecial: true);
    }
}
