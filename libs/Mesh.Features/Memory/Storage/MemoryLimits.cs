using Mesh.Contracts.Requests;

namespace Mesh.Features.Memory.Storage;

/// <summary>Every router holds all memories in RAM. Bytes are those of questions and corrections, in UTF-8.</summary>
public sealed record MemoryLimits(int MaxPerKey = 150_000, long MaxBytesPerKey = 32 << 20, int MaxInAll = 500_000, long MaxBytesInAll = 128 << 20)
{
    /// <summary>Characters.</summary>
    public const int MaxQuestion = 2000, MaxCorrection = 4000;

    /// <exception cref="ApiException">The owner cannot have so many more memories or bytes.</exception>
    public void Check(Dictionary<string, (int Count, long Bytes)> usage, string owner, int count, long bytes)
    {
        var own = usage.GetValueOrDefault(owner);
        if (own.Count + count > MaxPerKey || own.Bytes + bytes > MaxBytesPerKey)
            throw Full("One user", MaxPerKey, MaxBytesPerKey);
        if (usage.Values.Sum(one => one.Count) + count > MaxInAll || usage.Values.Sum(one => one.Bytes) + bytes > MaxBytesInAll)
            throw Full("The whole mesh", MaxInAll, MaxBytesInAll);
    }

    private static ApiException Full(string who, int count, long bytes) =>
        ApiErrors.Invalid(null, $"{who} can have at most {count} memories, with {bytes >> 20} MiB of text together. Delete some first.", "memory_full");
}
