using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Regression;

/// <summary>
/// A ridge regression for each expert that predicts the reward of its answer, with linear Thompson sampling (Agrawal and Goyal 2013). The gate is mostly right and
/// thumbs are noisy, so a prediction only settles close calls. It overrules the gate where an expert is liked or disliked beyond doubt. The same lessons give the same beliefs,
/// bit for bit. It does not change, and is safe for concurrent use.
/// </summary>
/// <remarks>
/// Every lesson counts once for every question: by the hidden state where the same reader read both, and by the hashed words otherwise.
/// </remarks>
public sealed class RegressionModel
{
    private const double NatsPerReward = 2;

    /// <summary>Nats more for each unit of reward that an expert lies below its baseline by more than one standard deviation.</summary>
    private const double NatsPerDislike = 16;

    /// <summary>The same above the baseline. It is less: an expert that is liked leads already, and a large bonus would spill over to similar questions.</summary>
    private const double NatsPerLike = 4;

    /// <summary>The spread of an expert without lessons, in nats. More costs more wrong answers than it finds right ones.</summary>
    private const double Exploration = 0.15;

    /// <summary>With fewer lessons, the axes of a reader's states are chance. Its lessons count by their words then.</summary>
    private const int LeastStates = 20;

    /// <summary>It bounds the time of a fit. The lessons of readers that were used longer ago count by their words.</summary>
    private const int MostReaders = 4;

    private readonly ExpertFits _words;
    private readonly Dictionary<(string, int), ReaderFits> _readers = [];

    /// <summary>By words alone.</summary>
    public RegressionModel(Sums sums) => (Sums, _words) = (sums, new(sums, sums));

    /// <param name="sums">Of the lessons' words, and of other members.</param>
    internal RegressionModel(Sums sums, IReadOnlyList<Lesson> lessons, double[] weights) : this(sums)
    {
        var readers = Enumerable.Range(0, lessons.Count).Where(i => weights[i] > 0 && lessons[i].Decision.Question.State is { Direction.IsEmpty: false })
            .GroupBy(i => lessons[i].Decision.Question.State!.Source).Where(read => read.Count() >= LeastStates).OrderByDescending(read => read.Last()).Take(MostReaders);
        foreach (var read in readers)
        {
            var (own, ownWeights) = (read.Select(i => lessons[i]).ToArray(), read.Select(i => weights[i]).ToArray());
            var space = new StateSpace([.. own.Select(lesson => lesson.Decision.Question.State!)], ownWeights);
            _readers[read.Key] = new(space, new(Sums.Of(own, ownWeights, space), sums), new(sums.Minus(Sums.Of(own, ownWeights)), sums));
        }
    }

    /// <summary>Over the hashed words, also of lessons that have a state.</summary>
    public Sums Sums { get; }

    /// <summary>Each lesson counts as <see cref="LessonWeights"/> says, with its state where it has one.</summary>
    /// <param name="lessons">Oldest first.</param>
    /// <param name="shared">The sums of other members.</param>
    public static RegressionModel Of(IReadOnlyList<Lesson> lessons, Sums? shared = null)
    {
        var weights = LessonWeights.Of(lessons);
        return new(Sums.Of(lessons, weights).Plus(shared ?? Sums.Empty), lessons, weights);
    }

    /// <summary>The reward that an expert's answer is expected to get by the question's words, about -1 to 1.</summary>
    public double Predict(Question question, Candidate expert)
    {
        Span<float> features = stackalloc float[Features.Count];
        Features.Write(question, expert.Prior, features);
        return _words.Predict(expert.Expert, features);
    }

    /// <summary>One belief for each expert. It allocates nothing.</summary>
    public void Advise(Question question, ReadOnlySpan<Candidate> experts, Span<Belief> beliefs)
    {
        Span<float> words = stackalloc float[Features.Count], state = stackalloc float[Features.Count];
        var reader = question.State is { Direction.IsEmpty: false } sketch ? _readers.GetValueOrDefault(sketch.Source) : null;
        Features.Write(question, 0, words);
        reader?.Space.Write(question, 0, state);
        var all = reader is null ? _words.OfAll(words) : reader.Rest.OfAll(words).With(reader.Own.OfAll(state));
        // 0 to 1: how much feedback there is on such questions. It is squared, so that a few thumbs, or thumbs on another kind of question, move next to nothing.
        var known = Math.Pow(Math.Max(0, 1 - all.Variance / all.Unrated), 2);
        for (var i = 0; i < experts.Length; i++)
        {
            var name = experts[i].Expert;
            words[^1] = state[^1] = Features.OfPrior(experts[i].Prior);
            var (advantage, variance, unrated) = reader is null ? _words.Of(name, words) : reader.Rest.Of(name, words).With(reader.Own.Of(name, state));
            var sure = NatsPerDislike * Math.Min(0, advantage + Math.Sqrt(variance)) + NatsPerLike * Math.Max(0, advantage - Math.Sqrt(variance));
            var doubt = Math.Sqrt(variance / unrated);
            beliefs[i] = known == 0 ? default : new((float)(known * (NatsPerReward * advantage + sure)), (float)(known * Exploration * doubt));
        }
    }

    /// <param name="Own">Over the lessons that this reader read, by their states.</param>
    /// <param name="Rest">Over all other lessons and the other members' sums, by their words.</param>
    private sealed record ReaderFits(StateSpace Space, ExpertFits Own, ExpertFits Rest);
}
