using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;

namespace Mesh.Swarm.Simulation;

/// <summary>
/// Program-made questions and thumbs for agents to live on. A question has 4 common words and 8 of its domain's 60. Expert n is right in 85 % of domain n and in 35 %
/// of the others, and the gate knows nothing of that.
/// </summary>
/// <param name="noise">The share of thumbs that are wrong, 0 to 1.</param>
public sealed class World(int seed, int domains = 4, double noise = 0.1)
{
    private readonly Random _random = new(seed);
    private int _answers;

    public IReadOnlyList<Candidate> Experts { get; } = [.. Enumerable.Range(0, domains).Select(i => new Candidate($"expert-{i}"))];

    public Question Ask(int domain)
    {
        var words = Enumerable.Range(0, 12).Select(i => i < 4 ? Word(-1, 20) : Word(domain, 60));
        return QuestionReader.Read(string.Join(' ', words), hasTools: false);
    }

    /// <summary>Asks the learner, lets the expert with the largest bonus answer, and returns the thumb. The lessons are a minute apart.</summary>
    public async Task<(Lesson Lesson, bool ChoseBest)> AnswerAsync(ILearner learner, LearningMethod method, CancellationToken cancellationToken)
    {
        var domain = _random.Next(domains);
        var question = Ask(domain);
        var advice = await learner.AdviseAsync(question, Experts, cancellationToken);
        Part[] parts = [.. Experts.Select((e, i) => new Part(e.Expert, 0, _random.NextSingle() / 2, advice.Beliefs[i], advice.Beliefs[i].Draw(_random), 0))];
        var decision = new Decision(method, question, parts, advice.Note);
        var lead = decision.Lead();
        parts[lead] = parts[lead] with { Share = 1 };
        var liked = _random.NextDouble() < (lead == domain ? 0.85 : 0.35) != _random.NextDouble() < noise;
        return (new($"answer-{seed}-{++_answers}", Lesson.Anybody, DateTimeOffset.UnixEpoch.AddMinutes(_answers), liked ? 1 : -1, decision, Chance: 1), lead == domain);
    }

    /// <returns>The share of the questions that went to the best expert.</returns>
    public async Task<double> TeachAsync(ILearner learner, LearningMethod method, int lessons, CancellationToken cancellationToken)
    {
        var best = 0;
        for (var i = 0; i < lessons; i++)
        {
            var (lesson, choseBest) = await AnswerAsync(learner, method, cancellationToken);
            await learner.LearnAsync(lesson, cancellationToken);
            best += choseBest ? 1 : 0;
        }
        return (double)best / lessons;
    }

    /// <summary>Letters only, because all numbers are one word. The first words of a vocabulary are the most frequent.</summary>
    private string Word(int domain, int vocabulary)
    {
        var rank = (int)Math.Pow(vocabulary + 1, _random.NextDouble());
        return string.Concat($"{(uint)seed}{domain + 1:000}{rank:00}".Select(digit => (char)(digit - '0' + 'a')));
    }
}
