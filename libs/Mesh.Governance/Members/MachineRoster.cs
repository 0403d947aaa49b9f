using System.Collections;
using System.Collections.Immutable;

namespace Mesh.Governance.Members;

/// <summary>The machines of a mesh in the order of their joining. Immutable; neither a change nor a lookup scans or copies the machines.</summary>
public sealed class MachineRoster : IReadOnlyList<Machine>
{
    private static readonly Comparer<Placed> ByPlace = Comparer<Placed>.Create((a, b) => a.Place.CompareTo(b.Place));
    private readonly ImmutableList<Placed> _inOrder;
    private readonly ImmutableDictionary<string, Placed> _byName;
    private readonly ImmutableHashSet<string> _keys;

    /// <summary>Replaced whenever a machine is removed or changed.</summary>
    private readonly object _era;

    private MachineRoster(ImmutableList<Placed> inOrder, ImmutableDictionary<string, Placed> byName, ImmutableHashSet<string> keys, object? era = null) =>
        (_inOrder, _byName, _keys, _era) = (inOrder, byName, keys, era ?? new());

    public static MachineRoster Empty { get; } = new([], ImmutableDictionary<string, Placed>.Empty, []);

    public int Count => _inOrder.Count;

    public Machine this[int index] => _inOrder[index].Machine;

    /// <param name="machines">Valid ones, with names and keys of their own.</param>
    public static MachineRoster Of(IEnumerable<Machine>? machines) => machines as MachineRoster ?? (machines ?? []).Aggregate(Empty, (roster, machine) => roster.With(machine));

    public Machine? Find(string name) => _byName.GetValueOrDefault(name)?.Machine;

    /// <summary>Whether a machine has the public key of this verifier key for notes, under whatever name.</summary>
    public bool HasKey(string key) => _keys.Contains(PublicPart(key));

    /// <summary>Whether this one was made from the earlier one by nothing but adding machines.</summary>
    public bool Extends(MachineRoster earlier) =>
        _era == earlier._era && Count >= earlier.Count && (earlier.Count == 0 || ReferenceEquals(_inOrder[earlier.Count - 1], earlier._inOrder[^1]));

    /// <summary>One that is there under this name keeps its place.</summary>
    public MachineRoster With(Machine machine)
    {
        if (_byName.GetValueOrDefault(machine.Name) is not { } known)
        {
            var last = new Placed(_inOrder.IsEmpty ? 0 : _inOrder[^1].Place + 1, machine);
            return new(_inOrder.Add(last), _byName.Add(machine.Name, last), _keys.Add(PublicPart(machine.Key)), _era);
        }
        var placed = known with { Machine = machine };
        var keys = _keys.Remove(PublicPart(known.Machine.Key)).Add(PublicPart(machine.Key));
        return new(_inOrder.SetItem(_inOrder.BinarySearch(known, ByPlace), placed), _byName.SetItem(machine.Name, placed), keys);
    }

    public MachineRoster Without(string name) => _byName.GetValueOrDefault(name) is { } known
        ? new(_inOrder.RemoveAt(_inOrder.BinarySearch(known, ByPlace)), _byName.Remove(name), _keys.Remove(PublicPart(known.Machine.Key)))
        : this;

    public IEnumerator<Machine> GetEnumerator() => _inOrder.Select(placed => placed.Machine).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Of <c>name+hash+base64</c>.</summary>
    private static string PublicPart(string key) => key.Split('+', 3)[^1];

    private sealed record Placed(long Place, Machine Machine);
}
