using Mesh.Contracts.Experts;

namespace Mesh.Inference.Splitting;

/// <summary>Finds a chain of stages whose files the hosts have already. Each gap between them goes to one spare host.</summary>
internal sealed class KeptStages
{
    /// <summary>Bound the search where very many hosts keep stages.</summary>
    private const int MaxSteps = 20_000, MaxKeepers = 2;

    private readonly StageNeeds _needs;
    private readonly StageRoom[] _rooms;
    private readonly ILookup<int, Option> _kept;
    private readonly Dictionary<LayerRange, StageRoom[]> _spares = [];
    private readonly List<Option> _chain = [];
    private readonly int _minStages, _fewest;
    private (int Changes, long SentBytes, int Stages) _cost = (int.MaxValue, 0, 0);
    private PlannedStage[]? _best;
    private int _steps;

    private KeptStages(StageNeeds needs, IReadOnlyList<StageRoom> rooms, int minStages, int fewest)
    {
        (_needs, _rooms, _minStages, _fewest) = (needs, [.. HostChoice.ByPreference(rooms)], minStages, fewest);
        var allowed = needs.All.ToDictionary(need => need.Layers);
        _kept = _rooms.SelectMany(room => room.Kept.Where(allowed.ContainsKey).Select(range => new Option(allowed[range], room, range == room.Kept[0])))
            .Where(option => needs.Fits(option.Need, option.Room!)).OrderByDescending(option => option.IsInUse)
            .GroupBy(option => option.Need.Layers).SelectMany(keepers => keepers.Take(MaxKeepers)).ToLookup(option => option.Need.Layers.First);
    }

    /// <param name="fewest">The stages of a new chain. A longer one is taken only if at most one of its files must be sent.</param>
    public static IReadOnlyList<PlannedStage>? Find(StageNeeds needs, IReadOnlyList<StageRoom> rooms, int minStages, int fewest)
    {
        var search = new KeptStages(needs, rooms, minStages, fewest);
        search.Extend(0, 0);
        return search._best;
    }

    private void Extend(int first, int changes)
    {
        if (changes > _cost.Changes || ++_steps > MaxSteps)
            return;
        if (first == _needs.Layers)
            Complete(changes);
        else if (_chain.Count < Chain.MaxStages)
            foreach (var option in Next(first))
            {
                _chain.Add(option);
                Extend(option.Need.Layers.End, changes + (option.IsInUse ? 0 : 1));
                _chain.RemoveAt(_chain.Count - 1);
            }
    }

    private IEnumerable<Option> Next(int first)
    {
        var kept = _kept[first].Where(option => !_chain.Exists(other => ReferenceEquals(other.Room, option.Room)));
        var gaps = _needs.From(first).Where(need => (need.Layers.End == _needs.Layers ? first > 0 : _kept.Contains(need.Layers.End)) && Spares(need).Length > 0);
        return _chain is [.., { Room: null }] ? kept : kept.Concat(gaps.Select(need => new Option(need, null, false)));
    }

    private void Complete(int changes)
    {
        StageNeed[] gaps = [.. _chain.Where(option => option.Room is null).Select(option => option.Need).OrderByDescending(need => need.MemoryBytes)];
        var cost = (changes, gaps.Sum(gap => gap.DiskBytes), _chain.Count);
        if (_chain.Count < _minStages || (gaps.Length > 1 && _chain.Count > _fewest) || cost.CompareTo(_cost) >= 0)
            return;
        var stages = _chain.Where(option => option.Room is not null).Select(option => option.Need.In(option.Room!)).ToList();
        foreach (var gap in gaps)
        {
            if (Array.Find(Spares(gap), room => !stages.Exists(stage => ReferenceEquals(stage.Room, room))) is not { } spare)
                return;
            stages.Add(gap.In(spare));
        }
        (_cost, _best) = (cost, [.. stages.OrderBy(stage => stage.Layers.First)]);
    }

    private StageRoom[] Spares(StageNeed gap) =>
        _spares.GetValueOrDefault(gap.Layers) ?? (_spares[gap.Layers] = [.. _rooms.Where(room => _needs.Fits(gap, room)).Take(Chain.MaxStages)]);

    /// <param name="Room">Null: a gap.</param>
    private sealed record Option(StageNeed Need, StageRoom? Room, bool IsInUse);
}
