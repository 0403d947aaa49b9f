using Mesh.Ensemble.Gating;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Comparison;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Evaluation.Comparison;

/// <summary>What the regression adds to an answer, in microseconds for one question of a table.</summary>
/// <param name="Embedding">From the text to its embedding.</param>
/// <param name="Decision">From the embedding to a drawn bonus for each expert.</param>
public readonly record struct DecisionTime(double Embedding, double Decision)
{
    private const int Rounds = 30, MaxQuestions = 200;

    /// <summary>The fastest of several rounds: the others also measure the compiler and the machine's other work.</summary>
    /// <param name="states">One for each row, or null. The time of the model that read them is not counted.</param>
    public static DecisionTime Of(AnswerTable table, IReadOnlyList<ReaderState>? states, TimeProvider clock)
    {
        var rows = table.Rows.Take(MaxQuestions).ToArray();
        var model = RegressionModel.Of([.. rows.Select((row, number) => LessonOf(row, QuestionOf(row, number), table.Experts, number % table.Experts.Length))]);
        var (experts, beliefs, random) = (table.Experts.Select(expert => new Candidate(expert)).ToArray(), new Belief[table.Experts.Length], new Random(1));
        var best = new DecisionTime(double.PositiveInfinity, double.PositiveInfinity);
        for (var round = 0; round < Rounds; round++)
        {
            var start = clock.GetTimestamp();
            var questions = rows.Select(QuestionOf).ToArray();
            var read = clock.GetTimestamp();
            foreach (var question in questions)
            {
                model.Advise(question, experts, beliefs);
                foreach (var belief in beliefs)
                    belief.Draw(random);
            }
            best = new(Math.Min(best.Embedding, Each(start, read)), Math.Min(best.Decision, Each(read, clock.GetTimestamp())));
        }
        return best;

        Question QuestionOf(AnswerRow row, int number) => QuestionReader.Read(row.Question, hasTools: false) with { State = StateSketch.Of(states?[number]) };

        double Each(long from, long to) => clock.GetElapsedTime(from, to).TotalMicroseconds / rows.Length;
    }

    private static Lesson LessonOf(AnswerRow row, Question question, string[] experts, int expert) => new(
        row.Question, Lesson.Anybody, DateTimeOffset.UnixEpoch, 2 * row.Right[expert] - 1,
        new(LearningMethod.Regression, question, [new(experts[expert], 0, 0, default, 0, Share: 1)]), Chance: 1);
}
