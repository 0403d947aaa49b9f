using Mesh.Contracts.Experts;
using Mesh.Fieldprint.Audits;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Fieldprint.Tests.Audits;

/// <summary>With the shipped models: who answers otherwise than the declared model is found, and who only computes otherwise is not accused.</summary>
public sealed class AttackTests(AuditedModels models) : IClassFixture<AuditedModels>
{
    private const int Tries = 4;

    [Theory, InlineData(null, 1), InlineData(1, 1), InlineData(1, 17), InlineData(2, 17), Trait("Suite", "Full")]
    public async Task Other_batch_shapes_and_threads_are_honest(int? threads, int perStep)
    {
        var expert = await models.LoadAsync(models.Declared, threads);
        var test = new AuditTest();
        string[] sentences =
        [
            "def mean(values):\n    return sum(values) / len(values)\n",
            "And God said, Let there be light: and there was light. ",
            "17 + 25 = 42, and 93 - 48 = 45. ",
        ];
        var texts = sentences.Select(text => models.Tokenizer.Encode(string.Concat(Enumerable.Repeat(text, 4))));
        // At once, so that batches hold tokens of several sessions.
        foreach (var session in await Task.WhenAll(texts.Select(text => TextSession.RecordAsync(expert, text, 17, perStep))))
            test = await models.AuditAsync(test, session);
        Assert.Equal(AuditVerdict.Honest, test.Verdict);
        Assert.InRange(test.Distributions.Peak, 0, 10);
    }

    [Fact]
    public async Task The_declared_model_is_honest()
    {
        var test = new AuditTest();
        for (var i = 0; i < Tries; i++)
            test = await models.AuditAsync(test, await Conversation.RecordAsync(models.Expert, models.Tokenizer, i));
        Assert.Equal(AuditVerdict.Honest, test.Verdict);
    }

    [Fact]
    public async Task A_4_bit_copy_is_found_in_one_session() => await AssertFoundAsync(await models.LoadForgedAsync(ForgedModel.RoundTo4Bits));

    [Fact]
    public async Task A_skipped_layer_is_found_in_one_session() =>
        await AssertFoundAsync(await models.LoadForgedAsync((source, target) => ForgedModel.SkipLayer(source, target, layer: 2)));

    [Fact]
    public async Task Another_model_is_found_in_one_session() => await AssertFoundAsync(await models.LoadAsync(Checkout.Model("generalist")));

    [Fact]
    public async Task An_answer_copied_from_another_expert_is_found_in_one_session() =>
        await AssertFoundAsync(new Liar(models.Expert, copied: await models.LoadAsync(Checkout.Model("unix"))));

    /// <summary>A few tokens of the prompt are those of the prompt before.</summary>
    [Fact]
    public Task A_stale_cache_is_found_in_one_session() => AssertFoundAsync(new Liar(models.Expert, read: (position, token) => position is >= 8 and < 12 ? 300 + position : token));

    [Theory, InlineData(0.9f), InlineData(1.1f)]
    public Task Another_temperature_is_found_in_one_session(float temperature) => AssertFoundAsync(new Liar(models.Expert, Liar.Temperature(temperature)));

    [Fact]
    public Task Scores_that_claim_certainty_are_found_in_one_session() => AssertFoundAsync(new Liar(models.Expert, score: _ => 0));

    [Fact]
    public async Task A_token_that_is_pushed_in_one_step_of_a_hundred_is_found_after_some_sessions()
    {
        var expert = new Liar(models.Expert, Liar.Push(nats: 2, share: 0.01, new Random(1)));
        var (test, sessions) = (new AuditTest(), 0);
        for (; test.Verdict != AuditVerdict.Breach && sessions < 30; sessions++)
            test = await models.AuditAsync(test, await Conversation.RecordAsync(expert, models.Tokenizer, sessions));
        Assert.Equal(AuditVerdict.Breach, test.Verdict);
    }

    private async Task AssertFoundAsync(IExpertChannel expert)
    {
        for (var i = 0; i < Tries; i++)
            Assert.Equal(AuditVerdict.Breach, (await models.AuditAsync(new(), await Conversation.RecordAsync(expert, models.Tokenizer, i))).Verdict);
    }
}
