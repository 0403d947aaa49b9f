using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Experts;

namespace Mesh.Pools.Questions;

/// <summary>An expert's example questions.</summary>
/// <param name="IsClaim">They come from an untrusted machine.</param>
internal sealed record Examples(ExpertId Expert, IReadOnlyList<string> Questions, bool IsClaim);

/// <summary>Who has examples, as one pool sees it.</summary>
/// <param name="All">Of all families: those that people trust first, and otherwise in the order in which the experts came. The same list until one of them changes.</param>
/// <param name="Reader">It reads questions where no trained gate names another, and answers the general ones. Null: the pool has no trusted expert.</param>
/// <param name="HasOwn">A trusted expert of this pool has examples.</param>
internal sealed record Roll(IReadOnlyList<Examples> All, ExpertId? Reader, bool HasOwn)
{
    /// <summary>The reader by the order of the catalogue alone. It reads for ensembles that lack <see cref="Reader"/>.</summary>
    public ExpertId? ListedReader { get; init; }
}

/// <summary>Keeps the <see cref="Roll"/> of one pool. Safe for concurrent use.</summary>
/// <param name="isMember">Whether an expert is of the pool.</param>
public sealed class ExampleRoll(ExpertDirectory experts, Func<ExpertId, bool> isMember, TimeProvider time)
{
    /// <summary>Every question is compared with every field.</summary>
    private const int MaxFields = 64;

    /// <summary>So many experts are looked through for every request. More are polled.</summary>
    private const int SmallMesh = 32;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private volatile Seen? _seen;

    internal Roll Current
    {
        get
        {
            var (names, seen) = (experts.Experts, _seen);
            if (seen is not null && names.Count > SmallMesh && time.GetElapsedTime(seen.At) < PollInterval)
                return seen.Roll;
            IReadOnlyList<Examples> all = [.. names.Where(name => experts.ExamplesOf(name).Count > 0)
                .Select(name => new Examples(name, experts.ExamplesOf(name), experts.IsUntrusted(name))).OrderBy(one => one.IsClaim).Take(MaxFields)];
            if (seen is not null && seen.Roll.All.SequenceEqual(all))
                all = seen.Roll.All;
            // The reader answers general questions, so it should be the strongest voter.
            var (listed, lineup) = (all.Count == 0 ? null : ReaderOf(names), experts.Now.Families.Lineup);
            var reader = listed is null ? null : ReaderOf(lineup.Ranking.All.Select(one => one.Id).Where(lineup.Votes)) ?? listed;
            var roll = new Roll(all, reader, all.Any(one => !one.IsClaim && isMember(one.Expert))) { ListedReader = listed };
            _seen = new(roll, time.GetTimestamp());
            return roll;
        }
    }

    /// <summary>Changes with anything that the reader's states depend on.</summary>
    internal string IdentityOf(ExpertPeer reader) => string.Join(
        '|', reader.Id, reader.Card.Name, experts.Find(reader.Id)?.Model?.Weights?.Id, reader.Card.PromptFormat, string.Join(',', experts.SpecOf(reader.Id)?.Adapters ?? []));

    /// <summary>The first that is no specialist, by its examples or its adapters.</summary>
    private ExpertId? ReaderOf(IEnumerable<ExpertId> names) => names
        .Where(name => !experts.IsUntrusted(name) && isMember(name) && !experts.IsOffline(name)
            && experts.Find(name) is { Model: { EmbeddingsOnly: false, GivesStates: true }, State: not ExpertState.Refused })
        .Take(SmallMesh)
        .OrderBy(name => (experts.Find(name)?.Model?.IsJoined, experts.ExamplesOf(name).Count > 0 || experts.SpecOf(name) is { Adapters.Count: > 0 }))
        .Cast<ExpertId?>().FirstOrDefault();

    private sealed record Seen(Roll Roll, long At);
}
