namespace Mesh.Contracts.Steps;

/// <summary>A number for each of some tokens, ids strictly ascending. Reusable; it takes memory only as it grows.</summary>
public sealed class TokenValues
{
    private int[] _ids = [];
    private float[] _values = [];

    public int Count { get; private set; }

    public ReadOnlySpan<int> Ids => _ids.AsSpan(0, Count);

    public ReadOnlySpan<float> Values => _values.AsSpan(0, Count);

    public void Clear() => Count = 0;

    /// <summary>Null where the token has none.</summary>
    public float? Find(int id) => Ids.BinarySearch(id) is >= 0 and var index ? _values[index] : null;

    /// <summary>Quickest in ascending order.</summary>
    public void Set(int id, float value)
    {
        var index = Count == 0 || id > _ids[Count - 1] ? ~Count : Ids.BinarySearch(id);
        if (index < 0)
        {
            index = ~index;
            Reserve(Count + 1);
            Ids[index..].CopyTo(_ids.AsSpan(index + 1));
            Values[index..].CopyTo(_values.AsSpan(index + 1));
            Count++;
        }
        (_ids[index], _values[index]) = (id, value);
    }

    public void CopyFrom(TokenValues other)
    {
        Reserve(other.Count);
        other.Ids.CopyTo(_ids);
        other.Values.CopyTo(_values);
        Count = other.Count;
    }

    public bool IsSameAs(TokenValues other) => Ids.SequenceEqual(other.Ids) && Values.SequenceEqual(other.Values);

    /// <summary>Most bytes of the wire form.</summary>
    internal int MaxBytes => 5 + Count * (5 + sizeof(float));

    /// <summary>Count (varint), then for each token its id as a varint delta minus one, and its value (f32).</summary>
    internal void Write(ref WireWriter writer)
    {
        writer.Varint((uint)Count);
        for (var i = 0; i < Count; i++)
        {
            writer.Varint((uint)(i == 0 ? _ids[i] : _ids[i] - _ids[i - 1] - 1));
            writer.Single(_values[i]);
        }
    }

    /// <summary>The reader fails on more than <paramref name="maxCount"/> tokens, and on a value that is not <paramref name="min"/> to <paramref name="max"/>.</summary>
    internal void Read(ref WireReader reader, int maxCount, float min, float max)
    {
        Clear();
        var count = reader.Varint(maxCount, "the number of tokens with a value");
        for (var (i, id) = (0, -1L); i < count && reader.Error is null; i++)
        {
            id += reader.Varint("a token id") + 1L;
            var value = reader.Single();
            if (id >= StepLimits.Vocabulary)
                reader.Fail($"A token id is beyond {StepLimits.Vocabulary - 1}.");
            else if (!(value >= min && value <= max))
                reader.Fail($"The value of token {id} is {value}; it must be {min} to {max}.");
            else
                Set((int)id, value);
        }
    }

    private void Reserve(int count)
    {
        if (count <= _ids.Length)
            return;
        Array.Resize(ref _ids, Math.Max(count, 2 * _ids.Length));
        Array.Resize(ref _values, _ids.Length);
    }
}
