using System.Text.Json;
using Mesh.Chat;
using Mesh.Ensemble;
using Mesh.Sampling;
using Mesh.Templates;
using Mesh.Testing.Models;
using static Router.Api.Tests.Workers.Streaming.StreamTests;

namespace Router.Api.Tests.Workers.Streaming;

/// <summary>Who streams in a mix, and who is corrected.</summary>
public sealed class MixStreamTests
{
    private static readonly EnsembleOptions Even = new() { K = 8, Gate = GateKind.Uniform, Deterministic = true };
    private static readonly EnsembleOptions WithDrafts = Even with { Deterministic = false, MinimumDeadline = TimeSpan.FromMinutes(1) };

    [Theory, InlineData(2), InlineData(8)]
    public async Task Every_voter_streams_and_only_wrong_guesses_are_corrected(int experts)
    {
        await using var models = await LoadAsync([.. Enumerable.Range(0, experts).Select(i => i % 2 == 0 ? "unix" : "generalist")]);
        var seen = await MixOf(models, Qwen).RunAsync();
        Assert.Equal((experts, 0, true), (seen.Streamers.Count, seen.Needless, seen.Corrections > 0));
        Assert.InRange(seen.Ahead + seen.Corrections, 0.95 * (seen.Steps - experts), seen.Steps);
    }

    /// <summary>Mixing two equal distributions changes their last bits, which may decide a tie.</summary>
    [Fact]
    public async Task Guesses_foresee_cut_offs_and_penalties()
    {
        await using var models = await LoadAsync("unix", "unix");
        var seen = await MixOf(models, Qwen).RunAsync();
        Assert.Equal((true, true), (seen.Ahead > 180, seen.Corrections <= 4));
    }

    [Fact]
    public async Task An_expert_with_a_longer_prompt_of_its_own_has_the_same_noise()
    {
        await using var models = await LoadAsync("unix", "unix");
        var answer = MixOf(models, new() { Seed = 1, Temperature = 1.5f }, promptTokens: 60);
        var seen = await (answer with { Request = answer.Request with { OwnPrompts = new OwnMarkups(answer.Request, tokens: 3) } }).RunAsync();
        Assert.Equal((2, true), (seen.Streamers.Count, seen.Ahead > 150));
    }

    [Fact]
    public async Task All_voters_guess_under_the_schema()
    {
        await using var models = await LoadAsync("unix", "code");
        var schema = JsonElement.Parse("""{"type":"array","minItems":60,"items":{"enum":["north","south"]}}""");
        var form = AnswerForm.Of(OutputFormat.OfSchema(schema, "schema", isLoose: false), tools: null);
        var answer = MixOf(models, Qwen);
        var thoughts = ChatPrompt.ThoughtsBehind(answer.Request.Prompt.ToArray(), models.First.Tokenizer, form, ChatEnd.NewAnswer);
        var constraint = new AnswerConstraint(models.First.Tokenizer, form, thoughts, 1000, 0);
        var seen = await (answer with { Request = answer.Request with { NewConstraint = constraint.Begin, WriteConstraint = constraint.Write } }).RunAsync();
        Assert.Equal((2, true, true), (seen.Streamers.Count, seen.Corrections > 0, seen.Ahead > 2 * seen.Corrections));
    }

    /// <summary>The slow one reads what the others have guessed meanwhile.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_corrected_expert_gets_the_lead_of_another_as_drafts_if_it_is_trusted(bool isOwn)
    {
        await using var models = await LoadAsync("unix", "unix", "unix", "scripture");
        var answer = MixOf(models, Qwen with { Temperature = 0 }) with { Options = WithDrafts };
        var seen = await (answer with { Straggler = 3, IsOwn = isOwn }).RunAsync();
        Assert.Equal((isOwn, 0), (seen.CatchUps > 0, seen.Needless));
    }

    /// <summary>
    /// Here the experts are not deterministic, so batches round differently. A state with a wrong guess left in it would differ by far more.
    /// The prompt is longer than the sliding window.
    /// </summary>
    [SkippableTheory, InlineData("qwen3"), InlineData("gemma4"), InlineData("gpt-oss"), InlineData("qwen35"), InlineData("lfm2"), Trait("Suite", "Full")]
    public async Task Sliding_and_recurrent_layers_take_wrong_guesses_back_without_reading_the_text_again(string family)
    {
        await using var models = await StreamedModels.LoadAsync([.. Enumerable.Repeat(TodayModels.Path(family), 3)], "Threads=1");
        var answer = MixOf(models, Qwen with { TopK = 5, PresencePenalty = 0 }, promptTokens: 1200) with { Options = WithDrafts, Straggler = 2 };
        var request = answer.Request with { MaxTokens = 200, WriteConstraint = () => [1] };
        // They cannot read this form, so they guess wrongly now and then.
        var seen = await (answer with { Request = request with { NewConstraint = () => new MostTokens() } }).RunAsync();
        Assert.Equal((3, true, 0), (seen.Streamers.Count, seen.Corrections > 10, seen.Misses));

        await using var fresh = await StreamedModel.LoadAsync(TodayModels.Path(family), "Threads=1", "Deterministic=true");
        foreach (var length in (int[])[50, 120, 199])
        {
            int[] text = [.. request.Prompt.Span, .. seen.Tokens.Take(length).Select(token => token.Token)];
            var read = await new WatchedAnswer(fresh, request with { Prompt = text, MaxTokens = 1, TopLogProbabilities = 20 }).RunAsync();
            var drawn = seen.Tokens[length];
            Assert.Equal(read.Tokens[0].Top!.Single(top => top.Token == drawn.Token).LogProbability, drawn.LogProbability, 0.1);
        }
    }

    private static Task<StreamedModels> LoadAsync(params string[] names) =>
        StreamedModels.LoadAsync([.. names.Select(name => WorkerHost.Spec(name).ModelPath)], "Deterministic=true", "Threads=1");

    private static WatchedAnswer MixOf(StreamedModels models, SamplingOptions sampling, int promptTokens = 10) =>
        AnswerOf(models.First, sampling, promptTokens) with { Others = models.Others, Options = Even, IsFar = true };

    private sealed class MostTokens : Mesh.Contracts.Tokens.ITokenConstraint
    {
        public bool Allows(int token) => token % 5 != 0;

        public ReadOnlySpan<int> Propose() => [101];

        public void Accept(int token)
        {
        }
    }
}
