using System.Security.Cryptography;
using System.Text;

namespace Mesh.Memory.Vectors;

/// <summary>The vectors of the last questions. Owners share none, so that a quick answer tells nothing about others. Safe for concurrent use.</summary>
internal sealed class RecentVectors
{
    private const int MaxCount = 4096;

    private readonly Dictionary<UInt128, Embedding> _vectors = [];
    private readonly Queue<UInt128> _order = [];

    public Embedding? Find(string owner, string text)
    {
        var key = KeyOf(owner, text);
        lock (_vectors)
            return _vectors.GetValueOrDefault(key);
    }

    public void Add(string owner, string text, Embedding vector)
    {
        var key = KeyOf(owner, text);
        lock (_vectors)
        {
            if (_vectors.TryAdd(key, vector))
                _order.Enqueue(key);
            if (_order.Count > MaxCount)
                _vectors.Remove(_order.Dequeue());
        }
    }

    private static UInt128 KeyOf(string owner, string text) => BitConverter.ToUInt128(SHA256.HashData(Encoding.UTF8.GetBytes($"{owner}\0{text}")));
}
