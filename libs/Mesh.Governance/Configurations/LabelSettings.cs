using System.Text.Json.Serialization;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;

namespace Mesh.Governance.Configurations;

/// <summary>People let a value from outside count as <see cref="Label.Derived"/>, for one purpose and a time.</summary>
/// <param name="Hash">The value's SHA-256, as <see cref="ValueHash"/> has it.</param>
/// <param name="Purpose">What requests that may use it so name as theirs.</param>
/// <param name="Until">Unix time in seconds; from then on it is as if there were none.</param>
public sealed record Promotion(string Hash, string Purpose, long Until)
{
    private const string MemoryPurpose = "memory", AlonePurpose = "alone";

    internal bool IsMemory => this is (_, MemoryPurpose, 1);

    internal bool IsAlone => this is (_, AlonePurpose, 1);

    /// <summary>It holds a decision, so it never makes room for a promoted value.</summary>
    internal bool IsSetting => IsAlone || StoredWords.Voters.IsPiece(this) || StoredWords.Models.IsPiece(this);

    /// <summary>How <see cref="MeshConfiguration.AllowsAlone"/> is stored (format 15), for the reason of <see cref="OfMemory"/>.</summary>
    internal static Promotion OfAlone(bool isAllowed) => new(new(isAllowed ? '1' : '0', 64), AlonePurpose, 1);

    /// <summary>
    /// A shared memory is stored as a promotion that ended in 1970, because joined machines of earlier releases refuse a field that they do not know.
    /// It promotes nothing. No promoted value looks like it, since a promotion must end after it was proposed.
    /// </summary>
    internal static Promotion OfMemory(string hash) => new(hash, MemoryPurpose, 1);
}

/// <summary>What people decided about single values.</summary>
public sealed record LabelSettings
{
    public const int MostPromotions = 64;

    /// <summary>They take up to half of a configuration's bytes.</summary>
    public const int MaxSharedMemories = 256;

    [JsonRequired]
    public IReadOnlyList<Promotion> Promotions { get; init; } = [];

    [JsonIgnore]
    public bool IsEmpty => Promotions.Count == 0;

    /// <summary>Whether a value may be used so at a time, in Unix seconds.</summary>
    public bool IsPromoted(string hash, string purpose, long now) => Promotions.Any(p => p.Hash == hash && p.Purpose == purpose && now < p.Until);

    /// <summary>Whether a text can name a purpose: 1 to 64 of a-z, 0-9 and '-'.</summary>
    public static bool IsPurpose(string text) => text.Length is > 0 and <= 64 && text.All(c => c is >= 'a' and <= 'z' or >= '0' and <= '9' or '-');

    public bool Equals(LabelSettings? other) => other is not null && Promotions.SequenceEqual(other.Promotions);

    public override int GetHashCode() => Promotions.Count;

    internal void Check(Faults faults)
    {
        faults.Unless(!IsEmpty, "The section 'labels' cannot be empty; leave it out instead.");
        faults.Unless(Promotions.Count(p => p.IsMemory) <= MaxSharedMemories, $"At most {MaxSharedMemories} memories can be shared. Unshare some first.");
        faults.Unless(Promotions.Count(p => !p.IsMemory) <= MostPromotions, $"At most {MostPromotions} values can be promoted.");
        faults.Unless(Promotions.DistinctBy(p => (p.Hash, p.Purpose, p.IsMemory)).Count() == Promotions.Count, "A value is promoted twice for the same purpose.");
        faults.Unless(Promotions.All(p => SignedAct.IsHash(p.Hash)), "A value must be given as its SHA-256, 64 lowercase hex digits.");
        faults.Unless(Promotions.All(p => IsPurpose(p.Purpose)), "A purpose must be 1 to 64 of a-z, 0-9 and '-'.");
        faults.Unless(Promotions.All(p => p.Until > 0), "A promotion's expiry must be in seconds since 1970.");
    }
}
