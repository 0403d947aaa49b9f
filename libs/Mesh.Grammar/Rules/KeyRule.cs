using Mesh.Grammar.Machine;

namespace Mesh.Grammar.Rules;

/// <summary>The name of one of an object's properties that may come next.</summary>
internal sealed class KeyRule : Rule
{
    private readonly ObjectRule _of;
    private readonly byte[][] _keys;      // sorted
    private readonly int[] _properties;   // whose keys they are

    public KeyRule(ObjectRule of)
    {
        _of = of;
        _properties = [.. of.Properties.SelectMany((p, i) => Enumerable.Repeat(i, 1 + p.OtherKeys.Count))];
        _keys = [.. of.Properties.SelectMany(p => p.OtherKeys.Prepend(p.Key))];
        Array.Sort(_keys, _properties, Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b)));
    }

    public override void Advance(JsonMachine machine, JsonThread thread, byte next)
    {
        ref var frame = ref thread.Top;   // State: bytes read; A to B: the keys that start like this
        if (frame.State == 0)
            (frame.A, frame.B) = (0, _keys.Length);
        LiteralRule.Narrow(_keys, frame.State, next, ref frame.A, ref frame.B);
        frame.State++;
        if (frame.A == frame.B)
            return;
        var progress = _of.ProgressOf(thread, thread.BelowTop);
        for (var i = frame.A; i < frame.B; i++)
        {
            if (!progress.MayTake(_properties[i], thread.Depth - 1))
                continue;
            if (_keys[i].Length == frame.State)   // no key starts another: the closing quote or the colon is part of it
                ObjectRule.EndKey(thread, _properties[i]);
            machine.Keep(thread);
            return;
        }
    }

    public override int Remaining(JsonThread thread, in Frame frame)
    {
        var least = Endless;
        var (from, to) = frame.State == 0 ? (0, _keys.Length) : (frame.A, frame.B);
        var progress = _of.ProgressOf(thread, thread.BelowTop);
        for (var i = from; i < to; i++)
            if (progress.MayTake(_properties[i], thread.Depth - 1))
                least = Math.Min(least, Sum(_keys[i].Length - frame.State, progress.AfterKeyOf(_properties[i])));
        return least;
    }

    /// <summary>Models mostly keep the schema's order.</summary>
    public override int Expected(JsonThread thread)
    {
        var (frame, best) = (thread.Top, -1);
        var progress = _of.ProgressOf(thread, thread.BelowTop);
        for (var i = frame.A; i < frame.B; i++)
            if (progress.MayTake(_properties[i], thread.Depth - 1) && (best < 0 || Rank(i).CompareTo(Rank(best)) < 0))
                best = i;
        return best < 0 ? -1 : _keys[best][frame.State];

        (int Property, int Length) Rank(int key) => (_properties[key], _keys[key].Length);
    }

    protected override int ComputeMinBytes() => Endless;
}
