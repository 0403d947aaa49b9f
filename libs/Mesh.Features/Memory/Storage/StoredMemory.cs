using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Mesh.Contracts.Labels;

namespace Mesh.Features.Memory.Storage;

/// <summary>A correction as it is stored.</summary>
/// <param name="UntrustedMachines">Its owner lets untrusted machines read it.</param>
public sealed record StoredMemory(string Owner, string Question, string Correction, Label Label, bool UntrustedMachines)
{
    /// <summary>Later memories have greater ids.</summary>
    public string Id { get; init; } = "";

    /// <summary>Unix seconds.</summary>
    public long Created { get; init; }

    /// <summary>It is never shown, so nobody can test a guess against the hash.</summary>
    public string Salt { get; init; } = "";

    public int Page { get; init; }

    /// <summary>Its owner agrees that it is shared.</summary>
    public bool IsOffered { get; init; }

    [JsonIgnore]
    public string Hash => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{Salt}\n{Label.Name()}\n{Question.Length}\n{Question}\n{Correction}")));

    [JsonIgnore]
    public int TextBytes => Encoding.UTF8.GetByteCount(Question) + Encoding.UTF8.GetByteCount(Correction);

    /// <summary>About its size in the store, without JSON's escapes.</summary>
    [JsonIgnore]
    public int StoredBytes => TextBytes + 256;
}

/// <summary>The one key whose write commits a change.</summary>
/// <param name="Pages">The version that last changed each page.</param>
/// <param name="Pending">The change of this version, until all its pages have it.</param>
public sealed record MemoryHead(long Version, long[] Pages, MemoryChange? Pending = null, int Format = MemoryHead.KnownFormat)
{
    public const int KnownFormat = 10;
    public const string Key = "memories";
}

public sealed record MemoryPage(long Version, StoredMemory[] Memories)
{
    public static readonly MemoryPage Empty = new(0, []);

    [JsonIgnore]
    public int StoredBytes { get; } = Memories.Sum(memory => memory.StoredBytes);

    public static string KeyOf(int page) => $"memories-{page}";
}

/// <param name="Removed">Ids. They are removed first, so a memory that is also added is changed.</param>
/// <param name="Cleared">Owners who lose all their memories.</param>
public sealed record MemoryChange(StoredMemory[] Added, HashSet<string> Removed, HashSet<string> Cleared)
{
    public StoredMemory[] ApplyTo(StoredMemory[] memories, int page) =>
        [.. memories.Where(memory => !Removed.Contains(memory.Id) && !Cleared.Contains(memory.Owner)), .. Added.Where(memory => memory.Page == page)];
}
