using System.Text.Json;
using Mesh.Chat;
using Mesh.Chat.Tools;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Inference.Tokenizer;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Serving;

/// <summary>Seeded answers with and without drafts from known text. Toy experts round alike in batches of any length, which real ones do not.</summary>
public sealed class KnownTextTests
{
    private const string Schema = """
        {"type": "object", "required": ["name", "sizes", "is_open"], "additionalProperties": false, "properties":
         {"name": {"type": "string", "maxLength": 9}, "sizes": {"type": "array", "maxItems": 2, "items": {"enum": [1, 20]}}, "is_open": {"type": "boolean"}}}
        """;

    private static readonly int Seeds = Math.Min(Schedules.Or(2), 200);

    [Theory, InlineData(1, 1), InlineData(3, 3), InlineData(4, 2), Trait("Category", "Seeds")]
    public async Task A_right_wrong_or_edited_prediction_changes_no_token(int experts, int k)
    {
        var (accepted, rejected) = (0, 0);
        for (var seed = 0; seed < Seeds; seed++)
        {
            var (random, models) = (new Random(seed), Models(experts, 40, seed));
            var request = Request(random) with { OnPredicted = (right, wrong) => (accepted, rejected) = (accepted + right, rejected + wrong) };
            var plain = await RunAsync(models, request, new() { K = k, Speculation = 0 });
            int[] other = [.. plain.Select(_ => random.Next(40))];
            int[] edited = [.. plain.SelectMany(token => random.Next(40) switch { 0 => [], 1 => [token, token], 2 => other[..9], _ => new[] { token } })];
            foreach (var prediction in new[] { plain, other, edited })
                Assert.Equal(plain, await RunAsync(models, request with { Prediction = prediction }, new() { K = k }));
        }
        Assert.True(accepted > 30 * Seeds && rejected > 0, $"{accepted} were accepted, and {rejected} rejected.");
    }

    [Fact]
    public async Task An_untrusted_machine_is_sent_nothing_of_a_prediction()
    {
        var (models, isSent) = (Models(1, 40, 0), false);
        var request = Request(new(0)) with { OnPredicted = (_, _) => isSent = true };
        request = request with { Prediction = await RunAsync(models, request, new()) };
        await RunAsync(models, request, new(), isUntrusted: true);
        Assert.False(isSent);
        await RunAsync(models, request, new());
        Assert.True(isSent);
    }

    [Theory, InlineData(1), InlineData(2), Trait("Category", "Seeds")]
    public async Task Forced_text_changes_no_token(int experts)
    {
        var (tokenizer, guesses) = (ScriptedWorkers.Tokenizer, 0);
        var body = $$$"""{"tool_choice": "required", "tools": [{"type": "function", "function": {"name": "find", "parameters": {{{Schema}}} }}]}""";
        AnswerForm[] forms =
        [
            AnswerForm.Of(OutputFormat.OfSchema(JsonElement.Parse(Schema), "schema", false)),
            new(Tools: ToolSet.Read(new JsonFields(JsonElement.Parse(body)))),
        ];
        for (var seed = 0; seed < Seeds; seed++)
        {
            var (models, form) = (Models(experts, tokenizer.VocabularySize, seed), forms[seed % 2]);
            var request = Request(new(seed)) with
            {
                Vocabulary = tokenizer,
                EndTokens = tokenizer.EndTokens,
                NewConstraint = () => new Counted(form.Constrain(tokenizer, null, 120)!, () => guesses++),
            };
            Assert.Equal(await RunAsync(models, request, new() { Speculation = 0 }), await RunAsync(models, request, new()));
        }
        Assert.InRange(guesses, Seeds, int.MaxValue);
    }

    [SkippableFact]
    public void A_prediction_gets_no_space_from_SentencePiece()
    {
        using var tokenizer = ModelTokenizer.Load(TestData.Family("mistral"));
        foreach (var text in new[] { "def f():\n", " a", "\n\"größe\": 1" })
            Assert.Equal(System.Text.Encoding.UTF8.GetBytes(text),
                new Prediction(text).TokensOf(tokenizer).ToArray().SelectMany(token => tokenizer.Piece(token).ToArray()));
    }

    private static ToyModel[] Models(int count, int vocabulary, int seed) => [.. Enumerable.Range(0, count).Select(i => new ToyModel(vocabulary, 10 * seed + i))];

    private static GenerationRequest Request(Random random) => new()
    {
        Prompt = new[] { 5, 6, 7 },
        EndTokens = new HashSet<int>(),
        MaxTokens = 120,
        Sampling = new() { Seed = random.Next(), Temperature = random.Next(4) == 0 ? 0 : 1, PresencePenalty = random.Next(2) },
    };

    private static async Task<int[]> RunAsync(ToyModel[] models, GenerationRequest request, EnsembleOptions options, bool isUntrusted = false)
    {
        var pool = new SimulatedPool(models.Select((model, i) => new ToyExpert(ExpertId.Parse($"e{i}"), model))
            .Select(expert => new ExpertPeer(expert.Card with { ModelPath = isUntrusted ? "machine:sam/toy" : "/toy" }, expert)
            {
                Standing = new() { IsOwn = !isUntrusted },
            }));
        var loop = new EnsembleTokenLoop(pool, options, new TestClock(), NullLogger<EnsembleTokenLoop>.Instance);
        return await loop.RunAsync(request).Select(next => next.Token).ToArrayAsync();
    }

    private sealed class Counted(ITokenConstraint inner, Action onGuess) : ITokenConstraint
    {
        public bool Allows(int token) => inner.Allows(token);

        public ReadOnlySpan<int> Propose() => inner.Propose();

        public void Accept(int token) => inner.Accept(token);

        public ReadOnlySpan<int> Forced()
        {
            var forced = inner.Forced();
            if (!forced.IsEmpty)
                onGuess();
            return forced;
        }
    }
}
