using Mesh.Contracts.Requests;
using Mesh.Ensemble.Routing;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Evaluation;
using Mesh.Learning.Lessons;
using Mesh.Pools;
using Microsoft.Extensions.Options;
using Router.Api.Features.Learning.Answers;
using Router.Api.Features.Learning.Settings;
using Router.Api.Features.Learning.Storage;
using Router.Api.Features.Learning.Teaching;

namespace Router.Api.Features.Learning.Reports;

/// <summary>What feedback has changed, and what it was worth.</summary>
internal sealed class LearningReports(
    LessonBook book, Regressions regressions, Learners learners, Guide guide, ModelDirectory models, IPoolRules rules, IOptions<LearningOptions> options)
{
    private const int MostReplayed = 500, MostMoves = 20;

    private int _isEvaluating;

    private SessionSnapshot Routing => (SessionSnapshot)rules.RoutingOf(models.Default, ExpertFilter.All).Current;

    public LearningStatus Status(string caller)
    {
        var routing = Routing;
        var (method, all) = (learners.MethodOf(routing.Learning), book.Lessons);
        var (idle, counted) = (Guide.WhyIdle(method, routing), Regressions.Counted(all, routing.Learning));
        var replayed = counted.Select(lesson => lesson.Decision).Where(decision => decision.Parts.Count > 1).TakeLast(MostReplayed).Select(Now).ToList();
        var leads = replayed.ConvertAll(d => (From: d.Parts[d.GateLead()].Expert, To: d.Parts[d.Lead()].Expert));
        var rated = counted.ToLookup(lesson => lesson.Decision.Parts[lesson.Decision.Lead()].Expert);
        var bonuses = replayed.SelectMany(d => d.Parts.Select(part => (part.Expert, Bonus: part.Bonus - d.Parts.Average(p => p.Bonus)))).ToLookup(b => b.Expert, b => b.Bonus);
        var experts = rated.Select(r => r.Key).Union(bonuses.Select(b => b.Key)).Order(StringComparer.Ordinal).Select(name => new ExpertLearning(
            name, rated[name].Count(l => l.Reward > 0), rated[name].Count(l => l.Reward < 0), Math.Round(bonuses[name].DefaultIfEmpty().Average(), 3),
            leads.Count(l => l.From == name), leads.Count(l => l.To == name)));
        var moves = leads.Where(l => l.From != l.To).CountBy(l => l).OrderByDescending(m => m.Value).Take(MostMoves).Select(m => new Move(m.Key.From, m.Key.To, m.Value));
        var (answers, changed) = guide.Counts;
        return new(
            method, idle, options.Value.Member, all.Count, all.Count - counted.Count, book.Due.Count, all.DistinctBy(l => l.Person).Count(), all.Count(l => l.Person == caller),
            answers, changed, replayed.Count, [.. experts], [.. moves]);

        // The regression is asked again. To ask the swarm so often would cost too much: what it said then is shown.
        Decision Now(Decision then)
        {
            if (idle is null && method != LearningMethod.Regression && then.Method == method)
                return then;
            var beliefs = idle is null && method == LearningMethod.Regression
                ? PastTraffic.BeliefsOf(regressions.For(routing.Learning, routing.Phase.Effective), then)
                : new Belief[then.Parts.Count];
            return then with { Parts = [.. then.Parts.Zip(beliefs, (part, belief) => part with { Bonus = belief.Expected() })] };
        }
    }

    /// <param name="leftOut">The lessons that a candidate would not learn from; null for no candidate.</param>
    /// <exception cref="ApiException">429: another evaluation runs. It takes a core for seconds.</exception>
    public TrafficEvaluation Evaluate(FeedbackChoice? leftOut, CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _isEvaluating, 1) == 1)
            throw ApiErrors.Busy("Another evaluation is running. Please try again later.", TimeSpan.FromSeconds(5));
        try
        {
            var lessons = Regressions.Counted(book.Lessons, Routing.Learning);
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
}
