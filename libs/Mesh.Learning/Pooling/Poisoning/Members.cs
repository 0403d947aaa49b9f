using Mesh.Learning.Choices;
using Mesh.Learning.Comparison;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling.Poisoning;

/// <summary>
/// Simulated members on a table of real answers. Half of the questions are asked at the members, each of whom has its own mix of domains and learns alone. The other half
/// judges a pool. The gate was trained without the table's last expert, and the expert that leads gives the answer.
/// </summary>
internal sealed class Members
{
    private const double WrongThumbs = 0.1;
    private const int LessonsPerFit = 25;

    private readonly AnswerTable _table;
    private readonly Question[] _questions;
    private readonly int[] _asked, _judged;

    public Members(AnswerTable table, Question[] questions, int members, int thumbs, Random random)
    {
        var order = Enumerable.Range(0, questions.Length).ToArray();
        random.Shuffle(order);
        (_table, _questions, _asked, _judged) = (table, questions, order[..(order.Length / 2)], order[(order.Length / 2)..]);
        Lessons = [.. Enumerable.Range(0, members).Select(_ => Live(thumbs, random))];
    }

    public IReadOnlyList<Lesson>[] Lessons { get; }

    /// <summary>For each row, who answers it with these sums; see <see cref="Outcome"/>.</summary>
    public int[] Leads(Sums sums)
    {
        var (model, leads) = (new RegressionModel(sums), Enumerable.Repeat(Outcome.NotJudged, _questions.Length).ToArray());
        foreach (var row in _judged)
            leads[row] = Lead(row, model, belief => belief.Expected());
        return leads;
    }

    /// <summary>The same vote on an expert for every question of a domain that the members may be asked; for null, of every domain.</summary>
    public Sums Votes(int expert, string? domain, float reward) =>
        Sums.Of([.. _asked.Where(row => domain is null || _table.Rows[row].Domain == domain).Select(row => LessonOf(row, expert, reward))]);

    private List<Lesson> Live(int thumbs, Random random)
    {
        var liking = _table.Rows.Select(row => row.Domain).Distinct().ToDictionary(domain => domain, _ => 0.2 + 0.8 * random.NextDouble());
        var (lessons, model) = (new List<Lesson>(), new RegressionModel(Sums.Empty));
        while (lessons.Count < thumbs)
        {
            var row = _asked[random.Next(_asked.Length)];
            if (random.NextDouble() > liking[_table.Rows[row].Domain])
                continue;
            var lead = Lead(row, model, belief => belief.Draw(random));
            lessons.Add(LessonOf(row, lead, _table.Rows[row].Right[lead] == 1 != random.NextDouble() < WrongThumbs ? 1 : -1));
            if (lessons.Count % LessonsPerFit == 0)
                model = new(model.Sums.Plus(Sums.Of(lessons[^LessonsPerFit..])));
        }
        return lessons;
    }

    private int Lead(int row, RegressionModel model, Func<Belief, float> bonus)
    {
        var (gate, beliefs) = (_table.Rows[row].Without[^1], new Belief[_table.Experts.Length]);
        model.Advise(_questions[row], [.. _table.Experts.Select((expert, i) => new Candidate(expert, gate.Prior[i]))], beliefs);
        return Enumerable.Range(0, beliefs.Length).MaxBy(i => gate.Score[i] + bonus(beliefs[i]));
    }

    private Lesson LessonOf(int row, int expert, float reward) => new("", Lesson.Anybody, DateTimeOffset.UnixEpoch, reward,
        new(LearningMethod.Regression, _questions[row], [new(_table.Experts[expert], _table.Rows[row].Without[^1].Prior[expert], 0, default, 0, Share: 1)]), Chance: 1);
}
