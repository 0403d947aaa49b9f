using System.Text.Json.Serialization;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;

namespace Mesh.Governance.Configurations;

/// <summary>People let a value from outside count as <see cref="Label.Derived"/>, for one purpose and a time.</summary>
/// <param name="Hash">The value's SHA-256, as <see cref="ValueHash"/> has it.</param>
/// <param name="Purpose">What requests that may use it so name as theirs.</param>
/// <param name="Until">Unix time in seconds; from then on it is as if there were none.</param>
public sealed record Promotion(string Hash, string Purpose, long Until);

/// <summary>What people decided about single values.</summary>
public sealed record LabelSettings
{
    public const int MostPromotions = 64;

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

    internal static LabelSettings? Of(IReadOnlyList<Promotion> promotions) => promotions.Count == 0 ? null : new() { Promotions = promotions };

    internal void Check(Faults faults)
    {
        faults.Unless(Promotions.Count <= MostPromotions, $"At most {MostPromotions} values can be promoted.");
        faults.Unless(Promotions.DistinctBy(p => (p.Hash, p.Purpose)).Count() == Promotions.Count, "A value is promoted twice for the same purpose.");
        faults.Unless(Promotions.All(p => SignedAct.IsHash(p.Hash)), "A value must be given as its SHA-256, 64 lowercase hex digits.");
        faults.Unless(Promotions.All(p => IsPurpose(p.Purpose)), "A purpose must be 1 to 64 of a-z, 0-9 and '-'.");
        faults.Unless(Promotions.All(p => p.Until > 0), "A promotion's expiry must be in seconds since 1970.");
    }
}
