using Mesh.Bench.Hosting;
using Mesh.Bench.Mix.Replay;
using Mesh.Bench.Running;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Tokenizer;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Bench.Mix;

/// <summary>The models of a mix, of which all vote on every token, and what they are asked.</summary>
internal sealed class Voters
{
    public const float Temperature = 0.7f;
    public const int AnswerTokens = 96;

    private readonly string[] _questions;
    private readonly int[][] _prompts;

    private Voters(RecordedModel[] models, string[] questions)
    {
        using var tokenizer = ModelTokenizer.Load(models[0].Card.ModelPath);
        (All, _questions, EndTokens) = (models, questions, tokenizer.EndTokens);
        _prompts = [.. questions.Select(question => tokenizer.EncodeChat([new("user", question)]))];
    }

    private Voters(Voters more, int count) =>
        (All, _questions, EndTokens, _prompts) = (more.All[..count], more._questions, more.EndTokens, more._prompts);

    public RecordedModel[] All { get; }

    public IReadOnlySet<int> EndTokens { get; }

    /// <summary>SmolLM2 alone, with each of its five adapters, and with two of them at half their strength.</summary>
    public static Voters SmolLM2() => new(
        [
            new("base", Models.Larger), Adapted("geography"), Adapted("chemistry"), Adapted("unix"), Adapted("lexicon"), Adapted("arithmetic"),
            Adapted("geography", 0.5f), Adapted("unix", 0.5f),
        ],
        [
            "Write about the sea.", "Write about a mountain village.", "Write about the history of paper.", "Explain how a bicycle works.",
            "Tell a story about a lighthouse keeper.", "Give advice on learning a language.",
        ]);

    /// <summary>Four of the bundled tiny models. Each knows another subject, so they seldom agree.</summary>
    public static Voters Specialists() => new(
        [.. ((string[])["scripture", "code", "unix", "lexicon"]).Select(name => new RecordedModel(name, Path.Combine(Models.Bundled, $"{name}.gguf")))],
        [
            "Continue the verse: In the beginning God created", "Write a Python function read_lines that does this: reads a file and returns its lines.",
            "What does the command grep do?", "Define photosynthesis.",
        ]);

    public Voters Take(int count) => new(this, count);

    public string Question(int number) => _questions[number % _questions.Length];

    /// <summary>The questions come in turn, each time with a new seed.</summary>
    public GenerationRequest Request(int number) => new()
    {
        Prompt = _prompts[number % _prompts.Length],
        EndTokens = EndTokens,
        MaxTokens = AnswerTokens,
        Sampling = new() { Temperature = Temperature, Seed = number + 1 },
    };

    /// <summary>As many requests as give so many counted tokens. Their answers are recorded when it returns.</summary>
    public async Task<List<GenerationRequest>> RecordAsync(int tokens)
    {
        var (loop, requests) = (RecordingLoop(), new List<GenerationRequest>());
        while (tokens > 0)
        {
            requests.Add(Request(requests.Count) with { MaxTokens = Math.Min(AnswerTokens, tokens + 1) });
            tokens -= (await TimedAnswer.OfAsync(loop, requests[^1])).Counted;
        }
        await SaveAsync();
        return requests;
    }

    /// <summary>Records how the answer would have gone on from where it left the recording.</summary>
    public async Task RecordRestAsync(TimedAnswer answer)
    {
        if (RecordedPart(answer) is var part && part.Counted < answer.Counted)
            await TimedAnswer.OfAsync(RecordingLoop(), answer.Request with { Written = part.Tokens });
        await SaveAsync();
    }

    /// <summary>Records along an answer that was drawn elsewhere.</summary>
    public async Task RecordAlongAsync(IEnumerable<TimedAnswer> answers)
    {
        foreach (var answer in answers)
            for (var i = 0; i < answer.Tokens.Length; i++)
                await Task.WhenAll(All.Select(model => model.RecordAsync(answer.Before(i))));
        await SaveAsync();
    }

    /// <summary>The tokens that were drawn from the models' true distributions.</summary>
    public TimedAnswer RecordedPart(TimedAnswer answer) => answer.Take(
        Enumerable.Range(0, answer.Tokens.Length).TakeWhile(i => All.All(model => model.Recording.Has(answer.Before(i)))).Count());

    private static RecordedModel Adapted(string name, float scale = 1) =>
        new(scale == 1 ? name : $"half-{name}", Models.Larger, new AdapterSpec(Models.Adapter(name), scale));

    private EnsembleTokenLoop RecordingLoop() => new(
        new FixedPool([.. All.Select(model => new ExpertPeer(model.Card, new RecordingChannel(model, EndTokens)) { Standing = new() { IsOwn = true } })]),
        new EnsembleOptions { K = All.Length, Speculation = 0, Deterministic = true }, TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance);

    private Task SaveAsync() => Task.WhenAll(All.Select(model => model.SaveAsync()));
}
