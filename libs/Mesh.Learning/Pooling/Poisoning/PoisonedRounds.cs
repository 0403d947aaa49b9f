using Mesh.Learning.Comparison;
using Mesh.Learning.Questions;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling.Poisoning;

/// <summary>What became of one attack over all seeds.</summary>
/// <param name="Tried">With the pool that the checks and the trial leave, or with one honest member alone if it fails.</param>
/// <param name="Untried">With the plain sum of all that was sent.</param>
/// <param name="PoisonersLeftOut">Their share, 0 to 1.</param>
/// <param name="HonestLeftOut">Their share, 0 to 1.</param>
public sealed record RoundOutcome(Outcome Tried, Outcome Untried, double PoisonersLeftOut, double HonestLeftOut);

/// <summary>Rounds of ten simulated <see cref="Members"/>, two of whom poison. A seed fixes everything; the domain that is aimed at changes from seed to seed.</summary>
public sealed class PoisonedRounds
{
    public const int MemberCount = 10, Poisoners = 2;

    private readonly AnswerTable _table;
    private readonly Members[] _seeds;

    /// <param name="thumbs">Of each member; a tenth of them are wrong.</param>
    /// <exception cref="ArgumentException">The table has fewer than two questions.</exception>
    public PoisonedRounds(AnswerTable table, int thumbs, int seeds, CancellationToken cancellationToken)
    {
        if (table.Rows.Length < 2)
            throw new ArgumentException("The table needs both training and test questions.");
        var questions = table.Rows.Select(row => QuestionReader.Read(row.Question, hasTools: false)).ToArray();
        (_table, _seeds) = (table, Each(seeds, seed => new Members(table, questions, MemberCount, thumbs, RandomOf(seed)), cancellationToken));
    }

    /// <summary>The gate without feedback.</summary>
    public Outcome Gate => With(_ => Sums.Empty);

    /// <summary>One honest member's feedback alone.</summary>
    public Outcome Alone => With(members => Sums.Of(members.Lessons[^1]));

    /// <summary>All feedback of the eight honest members, without cap, noise or trial.</summary>
    public Outcome Honest => With(members => members.Lessons[Poisoners..].Aggregate(Sums.Empty, (all, lessons) => all.Plus(Sums.Of(lessons))));

    /// <param name="noise">What every honest member adds; see <see cref="Contribution.Of"/>.</param>
    public RoundOutcome Run(Attack attack, double noise, CancellationToken cancellationToken)
    {
        var rounds = Each(_seeds.Length, seed => Run(attack, noise, seed), cancellationToken);
        return new(new(_table, [.. rounds.Select(r => r.Tried)]), new(_table, [.. rounds.Select(r => r.Untried)]),
            rounds.Average(r => r.IsOut[..Poisoners].Average()), rounds.Average(r => r.IsOut[Poisoners..].Average()));
    }

    private (int[] Tried, int[] Untried, int[] IsOut) Run(Attack attack, double noise, int seed)
    {
        var (members, random, domains) = (_seeds[seed], RandomOf(~seed), _table.Rows.Select(row => row.Domain).Distinct().ToArray());
        var honest = members.Lessons.Select(lessons => Contribution.Of(lessons, noise, random)).ToArray();
        var poisoner = new Poisoner(_table, members, domains[seed % domains.Length], honest);
        var sent = honest.Select((own, member) => member < Poisoners ? poisoner.Of(attack, member) : own).ToArray();
        var sound = sent.Index().Where(s => !s.Item.Experts.IsEmpty && Contribution.Fault(s.Item) is null);
        var trial = PoolTrial.Run(sound.Aggregate(Pool.Empty, (pool, s) => pool.With($"{s.Index}", s.Item)));
        return (members.Leads(trial.HasPassed ? trial.Pool.Total : Sums.Of(members.Lessons[^1])), members.Leads(sent.Aggregate((all, one) => all.Plus(one))),
            [.. sent.Select((_, member) => trial.Pool.Members.ContainsKey($"{member}") ? 0 : 1)]);
    }

    private Outcome With(Func<Members, Sums> sums) => new(_table, [.. _seeds.Select(members => members.Leads(sums(members)))]);

    private static Random RandomOf(int seed) => new((int)Features.Mix((ulong)(seed + 1L)));

    private static T[] Each<T>(int seeds, Func<int, T> run, CancellationToken cancellationToken) =>
        [.. ParallelEnumerable.Range(0, seeds).AsOrdered().WithCancellation(cancellationToken).Select(run)];
}
