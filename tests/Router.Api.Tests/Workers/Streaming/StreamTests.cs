using Mesh.Ensemble.TokenLoop;
using Mesh.Sampling;
using Mesh.Testing.Models;

namespace Router.Api.Tests.Workers.Streaming;

/// <summary>Who streams, what the cache keeps of it, and what drafts know of the sampling.</summary>
public sealed class StreamTests
{
    internal static readonly SamplingOptions Qwen = new() { Seed = 1, Temperature = 0.7f, TopK = 20, TopP = 0.8f, PresencePenalty = 1.5f };
    private static readonly string Unix = WorkerHost.Spec("unix").ModelPath;

    [Fact]
    public async Task An_untrusted_machine_gets_no_noise_and_guesses_the_most_probable_token()
    {
        await using var model = await StreamedModel.LoadAsync(Unix);
        var sampled = await (AnswerOf(model, Qwen) with { IsOwn = false, IsFar = true }).RunAsync();
        var greedy = await (AnswerOf(model, Qwen with { Temperature = 0 }) with { IsOwn = false }).RunAsync();
        Assert.Equal((false, true, true), (sampled.HadKey, sampled.Ahead > 0, sampled.Corrections > 0));
        Assert.Equal((false, true, 0), (greedy.HadKey, greedy.Ahead > 0, greedy.Corrections));
    }

    [Fact]
    public async Task Models_without_credit_and_uncoupled_drafts_keep_rounds()
    {
        await using var model = await StreamedModel.LoadAsync(Unix);
        var answer = AnswerOf(model, Qwen);
        Assert.InRange((await answer.RunAsync()).Ahead, 90, 99);
        foreach (var other in new[] { answer with { TakesNoCredit = true }, answer with { Options = new() { CoupledDrafts = false } } })
            Assert.True(await other.RunAsync() is { Ahead: 0, Tokens.Count: 100 });
    }

    [Fact]
    public async Task A_lone_expert_that_cannot_foresee_a_constraint_is_corrected()
    {
        await using var model = await StreamedModel.LoadAsync(Unix, "Deterministic=true");
        var answer = AnswerOf(model, Qwen);
        answer = answer with { Request = answer.Request with { NewConstraint = () => new EvenTokens(), WriteConstraint = () => [1, 2, 3] } };
        var (streamed, plain) = (await answer.RunAsync(), await (answer with { Streams = false }).RunAsync());
        Assert.Equal(plain.Tokens, streamed.Tokens);
        Assert.Equal((true, 0), (streamed.Corrections > 0, streamed.Needless));
    }

    [Fact]
    public async Task A_text_that_slides_is_the_same_too()
    {
        await using var model = await StreamedModel.LoadAsync(Unix, "Deterministic=true", "MaxContext=64");
        foreach (var sampling in new[] { Qwen, Qwen with { PresencePenalty = 0 } })
        {
            var answer = AnswerOf(model, sampling) with { Options = new() { Deterministic = true, SlideAnchor = 4 } };
            var (streamed, plain) = (await answer.RunAsync(), await (answer with { Streams = false }).RunAsync());
            Assert.Equal(plain.Tokens, streamed.Tokens);
            Assert.Equal((100, 0, true), (streamed.Tokens.Count, streamed.Needless, streamed.Ahead > 0));
            // It cannot know the penalties of tokens that have left the window.
            Assert.True(streamed.Corrections == 0 || sampling.PresencePenalty > 0);
        }
    }

    /// <param name="stopAt">The reader leaves there, while the expert is ahead.</param>
    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("qwen3", 60), InlineData("gpt-oss", 60), InlineData("gemma4", 60), InlineData("gemma4", -1), InlineData("qwen35", -1)]
    public async Task The_next_turn_finds_the_answer_in_the_cache(string family, int stopAt)
    {
        await using var model = await StreamedModel.LoadAsync(TodayModels.Path(family), "Threads=1");
        var answer = AnswerOf(model, Qwen, promptTokens: 1200) with { StopAt = stopAt, PauseAt = stopAt };
        var first = await answer.RunAsync();
        int[] text = [.. answer.Request.Prompt.Span, .. first.Tokens.Select(token => token.Token)];
        var second = await (answer with { Request = answer.Request with { Prompt = (int[])[.. text, 100, 101] } }).RunAsync();
        Assert.InRange(first.Ahead, 50, 99);
        Assert.InRange(second.Cached, text.Length - 1, text.Length + 1);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_recurrent_model_that_ran_past_a_stop_goes_back_to_its_checkpoint()
    {
        await using var model = await StreamedModel.LoadAsync(TodayModels.Path("qwen35"), "Threads=1");
        var answer = AnswerOf(model, Qwen, promptTokens: 600) with { StopAt = 30, PauseAt = 30 };
        int[] text = [.. answer.Request.Prompt.Span, .. (await answer.RunAsync()).Tokens.Select(token => token.Token), 100, 101];
        var next = answer with { Request = answer.Request with { Prompt = text, MaxTokens = 1, Sampling = new() { Temperature = 0 } } };
        await using var fresh = await StreamedModel.LoadAsync(TodayModels.Path("qwen35"), "Threads=1");
        var (cached, read) = (await next.RunAsync(), await (next with { Model = fresh }).RunAsync());
        Assert.InRange(cached.Cached, 500, 600);
        Assert.Equal(read.Tokens[0].LogProbability, cached.Tokens[0].LogProbability, 0.02);
    }

    /// <summary>A head only guesses, but it must go on from the token that is drawn.</summary>
    [SkippableTheory, InlineData("qwen35"), InlineData("gemma4"), Trait("Suite", "Full")]
    public async Task The_drafts_of_a_head_foresee_cut_offs_and_penalties(string family)
    {
        await using var model = await StreamedModel.LoadAsync(TodayModels.WithHead(family), "Threads=1");
        Assert.True(model.Expert.Card!.HasDraftHead);
        var answer = AnswerOf(model, Qwen) with { Streams = false, IsFar = true, Options = new() { MinimumDeadline = TimeSpan.FromMinutes(1) } };
        var seen = await answer.RunAsync();
        int[] text = [.. answer.Request.Prompt.Span, .. seen.Tokens.Select(token => token.Token)];
        var steps = seen.Continued.Where(step => text.AsSpan(step.Position).StartsWith(step.Tokens)).ToList();
        Assert.True(steps.Count > 0 && seen.Accepted > 0, "Nothing was drafted.");
        Assert.All(steps, step => Assert.Equal(text[step.Position + step.Tokens.Length], step.Continuation[0]));
    }

    internal static WatchedAnswer AnswerOf(StreamedModel model, SamplingOptions sampling, int promptTokens = 10) => new(model, new GenerationRequest
    {
        Prompt = new Random(1).GetItems<int>([.. Enumerable.Range(98, 24)], promptTokens),
        EndTokens = model.Tokenizer.EndTokens,
        MaxTokens = 100,
        Sampling = sampling with { LogitBias = model.Tokenizer.EndTokens.ToDictionary(token => token, _ => float.NegativeInfinity) },
    });

    private sealed class EvenTokens : Mesh.Contracts.Tokens.ITokenConstraint
    {
        public bool Allows(int token) => token % 2 == 0;

        public ReadOnlySpan<int> Propose() => [100];

        public void Accept(int token)
        {
        }
    }
}
