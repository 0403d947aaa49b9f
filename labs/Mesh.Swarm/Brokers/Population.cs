using Mesh.Swarm.Agents;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Brokers;

/// <summary>
/// Who is in which place. One save counts a parent's division and gives the child its number and place, so there is exactly one child however often a report comes.
/// The work of a report does not grow with the population.
/// </summary>
internal sealed class Population(SwarmOptions options)
{
    private const string HeadKey = "broker";

    /// <summary>Births, and deaths, that may be open at a time. Further ones wait.</summary>
    private const int MostOpen = 16;

    /// <summary>Places that are searched for the least fit agent, and for disused ones in one report.</summary>
    private const int Rivals = 256, Swept = 16;

    /// <summary>Pages are small, because in a large swarm each agent of a lesson is on another one.</summary>
    private readonly Pages<Resident?> _places = new(16);
    private readonly SortedSet<int> _free = [];

    /// <summary>The lessons of all agents together. It stands still while nobody gives feedback, so an idle swarm does not die.</summary>
    private long _clock;

    public Census Census { get; private set; } = new(0, 0, 0, 0, 0, 0, 0, [], []);

    public static async Task<Population> LoadAsync(IUnitStore store, SwarmOptions options, CancellationToken cancellationToken)
    {
        var population = new Population(options);
        if (await store.ReadAsync<Head>(HeadKey, cancellationToken) is { } head)
            (population.Census, population._clock) = head;
        await population._places.LoadAsync(store, population.Census.Places, cancellationToken);
        population._free.UnionWith(Enumerable.Range(0, population._places.Count).Where(place => population._places[place] is null));
        return population;
    }

    public List<AgentId> Draw(Sample sample)
    {
        var random = new SplitMix(sample.Seed);
        // So many places hold enough living agents, whichever they are.
        var living = random.Subset(sample.Count + _places.Count - Census.Living, _places.Count).Select(place => _places[place]).Where(r => r is { IsBorn: true }).ToList();
        return [.. random.Subset(sample.Count, living.Count).Select(i => living[i]!.Id)];
    }

    public List<Change> Take(Report report)
    {
        var before = Census;
        foreach (var child in report.Born)
            if (Find(child) is { IsBorn: false } resident)
            {
                _places[child.Place] = resident with { IsBorn = true, UsedAt = _clock };
                Census = Census with { Living = Census.Living + 1, Unborn = [.. Census.Unborn.Where(division => division.Child != child)] };
            }
        if (Census.Unburied.Any(report.Buried.Contains))
            Census = Census with { Unburied = [.. Census.Unburied.Except(report.Buried)] };
        while (Census.Births - Census.Divisions < options.Founders && Census.Unborn.Count < MostOpen && FreePlace() is { } place)
            Admit(null, place);
        var clock = _clock;
        foreach (var status in report.Learned)
            if (Find(status.Agent) is { IsBorn: true } resident && status.Interactions > resident.Interactions)
                _places[status.Agent.Place] = resident with { Interactions = status.Interactions, Fitness = status.Fitness.Mean(), UsedAt = ++_clock };
        foreach (var status in report.Learned)
            Divide(status.Agent);
        if (_clock != clock)
            Sweep();
        var changes = _places.TakeChanges();
        return changes.Count == 0 && ReferenceEquals(before, Census) ? [] : [.. changes, new(HeadKey, new Head(Census, _clock))];
    }

    private void Divide(AgentId id)
    {
        if (Find(id) is not { IsBorn: true } parent || parent.Interactions - parent.DividedAt < options.DivideAt || Census.Unborn.Count == MostOpen)
            return;
        if ((FreePlace() ?? LeastFit(id)) is not { } place)
            return;
        if (place < _places.Count && _places[place] is not null)
            Census = Census with { Living = Census.Living - 1, Displaced = Census.Displaced + 1 };
        _places[id.Place] = parent with { DividedAt = parent.DividedAt + options.DivideAt };
        Census = Census with { Divisions = Census.Divisions + 1, Generation = Math.Max(Census.Generation, parent.Generation + 1) };
        Admit(parent, place);
    }

    private void Admit(Resident? parent, int place)
    {
        var child = new AgentId(place, Census.Births + 1);
        _free.Remove(place);
        _places[place] = new(child, parent?.Generation + 1 ?? 0, IsBorn: false, parent?.Fitness ?? 0, Interactions: 0, DividedAt: 0, _clock);
        Census = Census with { Births = child.Number, Places = _places.Count, Unborn = [.. Census.Unborn, new(parent?.Id, child)] };
    }

    private void Sweep()
    {
        foreach (var resident in Mortals(Swept, (ulong)_clock))
            if (Census.Living > options.Asked && Census.Unburied.Count < MostOpen && _clock - resident.UsedAt > (long)options.DisuseAt * Census.Living)
            {
                _places[resident.Id.Place] = null;
                _free.Add(resident.Id.Place);
                Census = Census with { Living = Census.Living - 1, Disused = Census.Disused + 1, Unburied = [.. Census.Unburied, resident.Id] };
            }
    }

    private int? FreePlace() => _free.Count > 0 ? _free.Min : _places.Count < options.MaxLearners ? _places.Count : null;

    private int? LeastFit(AgentId parent) => Mortals(Rivals, (ulong)Census.Births).Where(r => r.Id != parent).MinBy(r => (r.Fitness, r.Id.Number))?.Id.Place;

    /// <summary>The agents in some random places, without those that a birth still needs.</summary>
    private IEnumerable<Resident> Mortals(int places, ulong seed) => new SplitMix(seed).Subset(places, _places.Count).Select(place => _places[place]).OfType<Resident>()
        .Where(resident => resident.IsBorn && Census.Unborn.All(division => division.Parent != resident.Id));

    private Resident? Find(AgentId id) => (uint)id.Place < _places.Count && _places[id.Place] is { } resident && resident.Id == id ? resident : null;

    private sealed record Resident(AgentId Id, int Generation, bool IsBorn, float Fitness, long Interactions, long DividedAt, long UsedAt);

    private sealed record Head(Census Census, long Clock);
}
