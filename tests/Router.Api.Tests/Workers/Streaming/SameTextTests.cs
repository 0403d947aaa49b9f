using System.Text.Json;
using Mesh.Chat;
using Mesh.Chat.Tools;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.TokenLoop;
using Mesh.Sampling;
using Mesh.Templates;
using Mesh.Testing;
using Mesh.Testing.Models;
using Xunit.Abstractions;

namespace Router.Api.Tests.Workers.Streaming;

/// <summary>Seeded answers of deterministic experts, once streamed and once in plain steps.</summary>
public sealed class SameTextTests(ITestOutputHelper output)
{
    private const string Schema = """
        {"type":"object","properties":{"name":{"type":"string","maxLength":30},"n":{"type":"integer"}},"required":["name","n"]}
        """;

    private static readonly string[] Bundled = ["unix", "generalist", "code", "lexicon", "generalist", "unix", "scripture", "arithmetic"];

    [Fact, Trait("Category", "Seeds")]
    public Task A_stream_gives_the_tokens_of_plain_steps() => CompareAsync(WorkerHost.Spec("unix").ModelPath, Math.Min(Schedules.Or(12), 300));

    [SkippableTheory, InlineData("qwen3"), InlineData("gemma4"), InlineData("gpt-oss"), InlineData("qwen35"), Trait("Suite", "Full")]
    public Task So_it_does_with_sliding_and_recurrent_layers(string family) => CompareAsync(TodayModels.Path(family), seeds: 40);

    /// <summary>The bundled models disagree often, so the gate keeps changing weights and voters.</summary>
    [Fact, Trait("Category", "Seeds")]
    public Task A_mix_that_streams_gives_the_tokens_of_plain_steps() => CompareMixesAsync(
        [.. Bundled.Select(name => WorkerHost.Spec(name).ModelPath)], Math.Min(Schedules.Or(5), 300));

    [SkippableTheory, InlineData("qwen3"), InlineData("gemma4"), InlineData("gpt-oss"), Trait("Suite", "Full")]
    public Task So_does_a_mix_with_sliding_layers(string family) => CompareMixesAsync([.. Enumerable.Repeat(TodayModels.Path(family), 3)], seeds: 20);

    private async Task CompareMixesAsync(string[] paths, int seeds)
    {
        await using var models = await StreamedModels.LoadAsync(paths, "Deterministic=true", "Threads=1", "MaxContext=2048");
        var (ahead, corrections) = (0, 0);
        for (var seed = 0; seed < seeds; seed++)
        {
            var answer = MixOf(models, new(seed));
            output.WriteLine($"Seed {seed}: {answer.Others.Count + 1} experts, {answer.Options}, {answer.Request.Sampling}");
            var streamed = await answer.RunAsync();
            var plain = await (answer with { Streams = false, Options = answer.Options with { Speculation = 0 } }).RunAsync();
            Assert.Equal(plain.Tokens, streamed.Tokens);
            Assert.Equal((seed, 0, 0), (seed, streamed.Needless, streamed.Misses));
            (ahead, corrections) = (ahead + streamed.Ahead, corrections + streamed.Corrections);
        }
        Assert.True(ahead > 0 && corrections > 0, $"{ahead} steps were answered ahead, and {corrections} corrected.");
    }

    /// <summary>Half of the mixes also get drafts, which a deterministic expert reads one by one.</summary>
    private static WatchedAnswer MixOf(StreamedModels models, Random random)
    {
        var (answer, experts) = (AnswerOf(models.First, random), random.Next(2, models.Others.Length + 2));
        var options = answer.Options with { K = random.Next(1, experts + 1), Gate = GateKind.Evidence, EvidenceWeight = random.NextDouble() };
        var hasDrafts = random.Next(2) == 0;
        return answer with
        {
            Request = answer.Request with { OwnPrompts = new OwnMarkups(answer.Request, random.Next(3)) },
            Options = hasDrafts ? options with { Deterministic = false, K = experts, MinimumDeadline = TimeSpan.FromMinutes(1) } : options,
            Others = [.. models.Others.OrderBy(_ => random.Next()).Take(experts - 1)],
            IsFar = true,
            // With drafts, the number of a step is not that of a token.
            KillAt = hasDrafts ? (0, -1) : (random.Next(experts), answer.KillAt.Step),
            Straggler = random.Next(experts),
            IsOwn = random.Next(4) > 0,
        };
    }

    private async Task CompareAsync(string path, int seeds)
    {
        await using var model = await StreamedModel.LoadAsync(path, "Deterministic=true", "Threads=1", "MaxContext=2048");
        var (steps, ahead) = (0, 0);
        for (var seed = 0; seed < seeds; seed++)
        {
            var answer = AnswerOf(model, new(seed));
            output.WriteLine($"Seed {seed}: {answer.Request.Sampling}");
            var (streamed, plain) = (await answer.RunAsync(), await (answer with { Streams = false }).RunAsync());
            Assert.True(plain.Tokens.SequenceEqual(streamed.Tokens), $"Seed {seed} gives another text.");
            Assert.Equal((seed, 0, 0), (seed, streamed.Corrections, plain.Ahead));
            (steps, ahead) = (steps + streamed.Steps, ahead + streamed.Ahead);
        }
        Assert.InRange(ahead, steps / 2, steps);
    }

    private static WatchedAnswer AnswerOf(StreamedModel model, Random random)
    {
        var (tokenizer, form, maxTokens) = (model.Tokenizer, FormOf(random), random.Next(60, 140));
        var prompt = ChatPrompt.Encode(tokenizer, [new ChatTurn("user", "List the files.")], form with { Tools = null });
        var least = form is { Grammar: null, Tools: null } && random.Next(4) > 0 ? random.Next(2 * maxTokens) : 0;
        var thoughts = ChatPrompt.ThoughtsBehind(prompt, tokenizer, form, ChatEnd.NewAnswer);
        var constraint = new AnswerConstraint(tokenizer, form, thoughts, maxTokens, least);
        var request = new GenerationRequest
        {
            Prompt = prompt,
            Vocabulary = tokenizer,
            EndTokens = random.Next(4) == 0 ? tokenizer.EndTokens.Union(tokenizer.Encode("z")).ToHashSet() : tokenizer.EndTokens,
            MaxTokens = maxTokens,
            Sampling = SamplingOf(random, tokenizer.Encode(" the of a")),
            NewConstraint = constraint.Begin,
            WriteConstraint = constraint.Write,
        };
        return new(model, request)
        {
            Options = new() { Deterministic = true, Mix = (MixMode)random.Next(2) },
            KillAt = (0, Sometimes()),
            StopAt = Sometimes(),
            CancelAt = Sometimes(),
            PauseAt = Sometimes(),
        };

        int Sometimes() => random.Next(4) == 0 ? random.Next(1, maxTokens) : -1;
    }

    private static AnswerForm FormOf(Random random)
    {
        var choice = random.GetItems(["auto", "required"], 1)[0];
        var body = $$$"""{"tool_choice":"{{{choice}}}","tools":[{"type":"function","function":{"name":"find","parameters":{{{Schema}}} }}]}""";
        var format = random.Next(9) switch
        {
            0 or 1 => OutputFormat.OfSchema(JsonElement.Parse(Schema), "schema", isLoose: random.Next(2) == 0),
            2 => OutputFormat.AnyObject,
            3 => OutputFormat.OfGbnf("""root ::= ([a-z]+ " ")+ "." """, "grammar"),
            _ => null,
        };
        var tools = random.Next(3) == 0 ? ToolSet.Read(JsonFields.Of(JsonElement.Parse(body), "")) : null;
        return AnswerForm.Of(format, tools) with { ThoughtBudget = random.Next(3) == 0 ? random.Next(20) : null };
    }

    private static SamplingOptions SamplingOf(Random random, int[] biased)
    {
        return new()
        {
            Seed = random.Next(),
            Temperature = random.Next(5) == 0 ? 0 : 0.3f + 1.5f * random.NextSingle(),
            TopK = Has() ? random.Next(1, 60) : 0,
            TopP = Has() ? 0.5f + random.NextSingle() / 2 : 1,
            MinP = Has() ? random.NextSingle() / 5 : 0,
            TopA = Has() ? random.NextSingle() / 2 : 0,
            TypicalP = Has() ? 0.5f + random.NextSingle() / 2 : 1,
            PresencePenalty = Has() ? 2 * random.NextSingle() : 0,
            FrequencyPenalty = Has() ? random.NextSingle() : 0,
            RepetitionPenalty = Has() ? 1 + random.NextSingle() : 1,
            PenaltyWindow = Has() ? random.Next(40) : null,
            LogitBias = Has() ? biased.Distinct().ToDictionary(token => token, _ => 8 * random.NextSingle() - 5) : null,
            Dry = Has() ? new(0.8f, 1.75f, random.Next(1, 3), random.Next(1, 80), ["\n"u8.ToArray(), ". "u8.ToArray()]) : null,
            Xtc = Has() ? new(0.5f, 0.05f) : null,
            DynamicTemperature = Has() ? new(0.5f, 1) : null,
            Mirostat = random.Next(6) == 0 ? new(random.Next(1, 3), 4, 0.2f) : null,
        };

        bool Has() => random.Next(3) == 0;
    }
}
