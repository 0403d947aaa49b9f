using Mesh.Contracts.Requests;
using Mesh.Ensemble.Routing;
using Mesh.Features.Learning.Answers;
using Mesh.Features.Learning.Settings;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Evaluation;
using Mesh.Learning.Lessons;
using Mesh.Pools;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Reports;

/// <summary>What feedback has changed, and what it was worth.</summary>
public sealed class LearningReports(
    TrainingSet examples, Regressions regressions, Learners learners, Advisor advisor, ModelDirectory models, IPoolRules rules, IOptions<LearningOptions> options)
{
    private const int MaxReplayed = 500, MaxMoves = 20;

    private int _isEvaluating;

    /// <summary>The method is the default pool's; the numbers are of all pools.</summary>
    public LearningStatus Status(FeedbackChoice own)
    {
        var routing = RoutingOf(models.Default);
        var (method, all) = (learners.MethodOf(routing), examples.Lessons);
        var (idle, counted) = (Advisor.WhyIdle(method, routing), Counted());
        var replayed = counted.Where(l => l.Lesson.Decision.Parts.Count > 1).TakeLast(MaxReplayed).Select(l => Now(l.Lesson.Decision, l.Routing)).ToList();
        var leads = replayed.ConvertAll(d => (From: d.Parts[d.GateLead()].Expert, To: d.Parts[d.Lead()].Expert));
        var rated = counted.Select(l => l.Lesson).ToLookup(lesson => lesson.Decision.Parts[lesson.Decision.Lead()].Expert);
        var bonuses = replayed.SelectMany(d => d.Parts.Select(part => (part.Expert, Bonus: part.Bonus - d.Parts.Average(p => p.Bonus)))).ToLookup(b => b.Expert, b => b.Bonus);
        var experts = rated.Select(r => r.Key).Union(bonuses.Select(b => b.Key)).Order(StringComparer.Ordinal).Select(name => new ExpertLearning(
            name, rated[name].Count(l => l.Reward > 0), rated[name].Count(l => l.Reward < 0), Math.Round(bonuses[name].DefaultIfEmpty().Average(), 3),
            leads.Count(l => l.From == name), leads.Count(l => l.To == name)));
        var moves = leads.Where(l => l.From != l.To).CountBy(l => l).OrderByDescending(m => m.Value).Take(MaxMoves).Select(m => new Move(m.Key.From, m.Key.To, m.Value));
        var (answers, changed) = advisor.Counts;
        return new(
            method, idle, options.Value.Member, all.Count, all.Count - counted.Count, examples.Due.Count, all.DistinctBy(l => l.Person).Count(), all.Count(own.Holds),
            answers, changed, replayed.Count, [.. experts], [.. moves]);
    }

    /// <param name="leftOut">The lessons that a candidate would not learn from; null for no candidate.</param>
    /// <exception cref="ApiException">429: another evaluation runs. It takes a core for seconds.</exception>
    public TrafficEvaluation Evaluate(FeedbackChoice? leftOut, CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _isEvaluating, 1) == 1)
            throw ApiErrors.Busy("Another evaluation is running. Please try again later.", TimeSpan.FromSeconds(5));
        try
        {
            var lessons = Counted().ConvertAll(l => l.Lesson);
            List<Lesson> judging = [.. lessons.Where(Judges)];
            return new(
                PastTraffic.AsAnswered(judging), PastTraffic.GateAlone(judging), PastTraffic.Regression(lessons, _ => true, Judges, cancellationToken),
                leftOut is null ? null : PastTraffic.Regression(lessons, lesson => !leftOut.Holds(lesson), Judges, cancellationToken));
        }
        finally
        {
            Volatile.Write(ref _isEvaluating, 0);
        }

        // Who is doubted does not judge their own case. A period does, as often nothing came after it.
        bool Judges(Lesson lesson) => leftOut?.Person is null || !leftOut.Holds(lesson);
    }

    /// <summary>The lessons that count, oldest first, each with its pool's routing. Those of a family that is gone do not.</summary>
    private List<(Lesson Lesson, SessionSnapshot Routing)> Counted() =>
    [
        .. models.Pools.Select(RoutingOf)
            .SelectMany(routing => Regressions.Counted(regressions.LessonsOf(routing.Pool), routing.Learning).Select(lesson => (lesson, routing))).OrderBy(l => l.lesson.At),
    ];

    private SessionSnapshot RoutingOf(ModelPool pool) => (SessionSnapshot)rules.RoutingOf(pool, ExpertFilter.All).Current;

    /// <summary>The regression is asked again. To ask the swarm so often would cost too much: what it said then is shown.</summary>
    private Decision Now(Decision then, SessionSnapshot routing)
    {
        var method = learners.MethodOf(routing);
        var hasSay = Advisor.WhyIdle(method, routing) is null;
        if (hasSay && method != LearningMethod.Regression && then.Method == method)
            return then;
        var beliefs = hasSay && method == LearningMethod.Regression ? PastTraffic.BeliefsOf(regressions.For(routing), then) : new Belief[then.Parts.Count];
        return then with { Parts = [.. then.Parts.Zip(beliefs, (part, belief) => part with { Bonus = belief.Expected() })] };
    }
}
