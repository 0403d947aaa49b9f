using System.Collections.Immutable;
using Mesh.Learning.Regression;

namespace Mesh.Learning.Pooling;

/// <summary>The contributions of members, and their sum. Joining is addition and leaving is exact subtraction. It does not change.</summary>
public sealed class Pool
{
    /// <summary>The member of a router that names none.</summary>
    public const string DefaultMember = "local";

    public const int MostMembers = 64;
    public const string NameRule = "1 to 63 of a-z, 0-9 and '-', with a letter or digit first";

    private Pool(ImmutableSortedDictionary<string, Sums> members, Sums total) => (Members, Total) = (members, total);

    public static Pool Empty { get; } = new(ImmutableSortedDictionary.Create<string, Sums>(StringComparer.Ordinal), Sums.Empty);

    public ImmutableSortedDictionary<string, Sums> Members { get; }

    public Sums Total { get; }

    public static bool IsName(string? member) =>
        member is { Length: > 0 and <= 63 } and not ['-', ..] && member.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    /// <summary>A member counts once: this takes the place of what it gave before.</summary>
    /// <param name="contribution">See <see cref="Contribution"/>.</param>
    /// <exception cref="InvalidDataException">The name or the sums break the rules, or the pool is full. The message is a few words without a full stop.</exception>
    public Pool With(string member, Sums contribution)
    {
        var others = Without(member);
        var fault = !IsName(member) ? "a name that no member can have"
            : others.Members.Count == MostMembers ? $"more than {MostMembers} members"
            : Contribution.Fault(contribution);
        return fault is null ? new(others.Members.Add(member, contribution), others.Total.Plus(contribution)) : throw new InvalidDataException(fault);
    }

    /// <summary>Bit for bit the pool that never had them. Those who are not in it are passed over.</summary>
    public Pool Without(params IEnumerable<string> members) =>
        members.Aggregate(this, (pool, member) => pool.Members.TryGetValue(member, out var sums) ? new(pool.Members.Remove(member), pool.Total.Minus(sums)) : pool);

    /// <summary>The members who have sums for an expert, with those sums.</summary>
    internal (string Member, ExpertSums Sums)[] Sharing(string expert) =>
        [.. Members.Where(m => m.Value.Experts.ContainsKey(expert)).Select(m => (m.Key, m.Value.Experts[expert]))];
}
