using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Members;

/// <summary>A machine that joined: it hosts experts, reached through the mesh's gateways, and cosigns nothing.</summary>
/// <param name="Key">Its verifier key for notes; the key's name is the machine's.</param>
/// <param name="Experts">1 to <see cref="MostExperts"/>, each with the machine's name, alone or before a dot.</param>
/// <param name="Own">It belongs to the people of the mesh: its experts are believed as those of the mesh's own workers.</param>
public sealed record Machine(string Name, string Key, IReadOnlyList<ExpertId> Experts, bool Own)
{
    public const int MostExperts = 16;
    public const int MostNameCharacters = 32;
    private VerifierKey? _verifier;

    /// <summary>An untrusted machine may ask the mesh through its door. It is not set for own machines, which always may. Format 9.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayAsk { get; init; }

    [JsonIgnore]
    public bool HasDoor => Own || MayAsk;

    /// <exception cref="FormatException">It is none; a configuration that was checked has no such key.</exception>
    [JsonIgnore]
    public VerifierKey Verifier => _verifier?.Text == Key ? _verifier : _verifier = VerifierKey.Parse(Key);

    /// <summary>Its experts' names begin with its own, and a dot ends that, so the name is a plain one: letters, digits, '_' and '-'.</summary>
    public static bool IsName(string name) => name.Length <= MostNameCharacters && !name.Contains('.') && ExpertId.TryParse(name, out _);

    public static string NameRule => $"1 to {MostNameCharacters} of a-z, 0-9, '_' and '-', starting and ending with a letter or digit.";

    /// <summary>Whether an expert can be this machine's.</summary>
    public static bool IsOf(string machine, ExpertId expert) => expert.Value == machine || expert.Value.StartsWith(machine + ".", StringComparison.Ordinal);

    public bool Equals(Machine? other) =>
        other is not null && (Name, Key, Own, MayAsk) == (other.Name, other.Key, other.Own, other.MayAsk) && Experts.SequenceEqual(other.Experts);

    public override int GetHashCode() => HashCode.Combine(Name, Key);
}
