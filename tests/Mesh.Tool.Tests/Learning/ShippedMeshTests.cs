using Mesh.Ensemble.Gating;
using Mesh.Evaluation.Comparison;
using Mesh.Inference.Tokenizer;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;

namespace Mesh.Tool.Tests.Learning;

/// <summary>The regression is on by default. This is what thumbs do to the six shipped experts and their gate.</summary>
public sealed class ShippedMeshTests
{
    private static readonly (string Expert, string Text)[] Prompts =
    [
        ("arithmetic", "What is 17 + 25?"), ("arithmetic", "Compute 93 - 48."), ("arithmetic", "What is 38 + 98?"),
        ("lexicon", "Define apple."), ("lexicon", "What does river mean?"),
        ("unix", "What does strlen do?"), ("unix", "man fork"),
        ("scripture", "Continue the verse: For God so loved the world"), ("scripture", "Continue the verse: And the LORD said unto Moses"),
        ("code", "Write a Python function load that does this: Read a file and return its lines."),
    ];

    private static readonly Lazy<Task<Decision[]>> Gated = new(ReadAsync);

    public static TheoryData<string> Kinds => [.. Prompts.Select(prompt => prompt.Expert).Distinct()];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Three_thumbs_down_change_no_lead(string kind) => Assert.Equal(Prompts.Select(prompt => prompt.Expert), await LeadsAsync(kind, reward: -1, thumbs: 3));

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Thumbs_up_on_one_kind_change_no_lead(string kind) => Assert.Equal(Prompts.Select(prompt => prompt.Expert), await LeadsAsync(kind, reward: 1, thumbs: 30));

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Thirty_thumbs_down_change_the_lead_of_that_kind_and_of_no_other(string kind) =>
        Assert.Equal(Prompts.Select(prompt => prompt.Expert == kind), Prompts.Zip(await LeadsAsync(kind, reward: -1, thumbs: 30), (prompt, lead) => lead != prompt.Expert));

    /// <summary>Who leads on each prompt after so many thumbs on the gate's own answers of one kind.</summary>
    private static async Task<string[]> LeadsAsync(string kind, float reward, int thumbs)
    {
        var (decisions, random) = (await Gated.Value, new Random(1));
        var rated = decisions.Where((_, i) => Prompts[i].Expert == kind).ToArray();
        var model = new RegressionModel(Sums.Of([.. Enumerable.Range(0, thumbs).Select(i => new Lesson($"{i}", Lesson.Anybody, default, reward, rated[i % rated.Length], 1))]));
        return [.. decisions.Select(decision =>
        {
            var beliefs = new Belief[decision.Parts.Count];
            model.Advise(decision.Question, [.. decision.Parts.Select(part => new Candidate(part.Expert, part.Prior))], beliefs);
            return decision.Parts[(decision with { Parts = [.. decision.Parts.Select((part, i) => part with { Bonus = beliefs[i].Draw(random) })] }).Lead()].Expert;
        })];
    }

    private static async Task<Decision[]> ReadAsync()
    {
        var (specs, gate) = (ModelCatalog.Read("models", Samples.Root), GateModel.Load(Path.Combine(Samples.Root, "models", "gate.json"), TextFile.Read));
        using var tokenizer = ModelTokenizer.Load(specs[0].ModelPath);
        var exchanges = Prompts.Select(prompt => tokenizer.EncodeChat([new("user", prompt.Text)]))
            .Select(tokens => new Exchange(Samples.Text("", 0, tokens), tokens.Length)).ToArray();
        var (names, columns) = (specs.Select(spec => spec.Id.Value).ToArray(), new List<Reply[]>());
        foreach (var spec in specs)
            columns.Add(await new Answerer(tokenizer, tokens: 0, exchanges).RunAsync(spec, new(cache: null), () => { }, default));
        return [.. exchanges.Select((exchange, n) =>
        {
            var (priors, shares) = (FirstToken.Priors(gate, names, exchange), new float[names.Length]);
            var scores = FirstToken.Scores(new LearnedGate(gate), names, exchange, [.. columns.Select(column => column[n])]);
            Softmax.Weights([.. scores.Select(score => (double)score)], shares);
            Part[] parts = [.. names.Select((name, i) => new Part(name, priors[i], scores[i], default, 0, shares[i]))];
            return new Decision(LearningMethod.Regression, QuestionReader.Read(Prompts[n].Text, hasTools: false), parts);
        })];
    }
}
