using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Agents;

/// <summary>What one place holds. Each method that changes it returns what must be saved.</summary>
internal sealed class AgentState
{
    private const string HeadKey = "agent", GenomeKey = "genome";

    private readonly Pages<JournalEntry> _journal = new(16);
    private Dictionary<Guid, int> _positions = [];
    private Head _head = new(0, false, 0, 0, default, default, 0);
    private Genome? _genome;
    private Mind? _mind;

    public int Generation => _head.Generation;

    public long Interactions => _head.Interactions;

    public Fitness Fitness => _head.Fitness;

    public Mind Mind => _mind ??= Mind.Of(_genome!, _journal.Items.Select(entry => entry.Example));

    public static async Task<AgentState> LoadAsync(IUnitStore store, CancellationToken cancellationToken)
    {
        var state = new AgentState();
        state._head = await store.ReadAsync<Head>(HeadKey, cancellationToken) ?? state._head;
        state._genome = state._head.Lives ? await store.RequireAsync<Genome>(GenomeKey, cancellationToken) : null;
        await state._journal.LoadAsync(store, state._head.Entries, cancellationToken);
        state.Index();
        return state;
    }

    public bool Is(AgentId agent) => _head.Lives && _head.Number == agent.Number;

    public bool Holds(Guid lesson) => _positions.ContainsKey(lesson);

    public bool IsRevised(Guid lesson) => !_positions.TryGetValue(lesson, out var at) || _journal[at].Revised;

    public Heritage Bequeath() => new(_genome!, _head.Generation + 1, Fitness, [.. _journal.Items], _head.Horizon);

    public List<Change> Learn(Example example)
    {
        if (Holds(example.Id))
            return Revise(example);
        // It may be a repeat of a lesson that has left the journal.
        if (example.At < _head.Horizon)
            return [];
        var entry = new JournalEntry(example, Fitness.Lessons + 1, Mind.Foresee(example), Revised: false);
        if (_journal.Count == Agent.MostLessons)
        {
            Keep([.. _journal.Items.Skip(Agent.MostLessons / 2)]);
            _head = _head with { Horizon = _journal.Items.Min(kept => kept.Example.At) };
        }
        _mind?.Learn(example);
        _positions[example.Id] = _journal.Count;
        _journal[_journal.Count] = entry;
        return Save(_head with { Interactions = Interactions + 1, Fitness = Fitness.After(entry.Reward()) });
    }

    public List<Change> Revise(Example example)
    {
        if (!_positions.TryGetValue(example.Id, out var at) || _journal[at] is var old && !example.Supersedes(old.Example))
            return [];
        _journal[at] = old with { Example = example, Revised = true };
        _mind = null;
        return Save(_head with { Fitness = Fitness.Corrected(old.Lesson, _journal[at].Reward() - old.Reward()) });
    }

    public List<Change> Forget(HashSet<Guid> lessons)
    {
        var entries = _journal.Items.ToLookup(entry => lessons.Contains(entry.Example.Id));
        if (!entries.Contains(true))
            return [];
        Keep([.. entries[false]]);
        return Save(_head with { Fitness = entries[true].Aggregate(Fitness, (fitness, entry) => fitness.Corrected(entry.Lesson, -entry.Reward())) });
    }

    public List<Change> Bear(Birth birth)
    {
        var (number, heritage) = (birth.Child.Number, birth.Heritage);
        if (number <= _head.Number)
            return [];
        _genome = heritage.Genome.Mutated((ulong)number);
        Keep(heritage.Journal);
        return [.. Save(new(number, true, heritage.Generation, 0, heritage.Fitness, heritage.Horizon, 0)), new(GenomeKey, _genome)];
    }

    public List<Change> Die(AgentId agent)
    {
        if (agent.Number <= _head.Number && !Is(agent))
            return [];
        _genome = null;
        Keep([]);
        return [.. Save(new(agent.Number, false, 0, 0, default, default, 0)), new(GenomeKey, null)];
    }

    private void Keep(IReadOnlyList<JournalEntry> entries)
    {
        _journal.ReplaceAll(entries);
        _mind = null;
        Index();
    }

    private void Index() => _positions = _journal.Items.Index().ToDictionary(entry => entry.Item.Example.Id, entry => entry.Index);

    private List<Change> Save(Head head) => [.. _journal.TakeChanges(), new(HeadKey, _head = head with { Entries = _journal.Count })];

    /// <param name="Number">Of the last agent that was here. It outlasts the agent, so that a late birth cannot bring it back.</param>
    private sealed record Head(long Number, bool Lives, int Generation, long Interactions, Fitness Fitness, DateTimeOffset Horizon, int Entries);
}
