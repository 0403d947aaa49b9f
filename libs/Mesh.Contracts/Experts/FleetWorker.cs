using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Contracts.Experts;

/// <summary>One process of a worker fleet. Each start is a new one, so nothing stale can be known of it.</summary>
/// <param name="Tag">Eight random hex digits.</param>
public readonly record struct FleetWorker(string Fleet, string Tag)
{
    /// <summary>Has the <see cref="Tag"/> when a worker dials a gateway.</summary>
    public const string Header = "x-mesh-fleet-worker";

    private const int TagLength = 8, MaxIdLength = 64;
    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    /// <summary>In <see cref="MachineChanges"/>. No machine's name has a colon.</summary>
    public string Name => $"{Fleet}:{Tag}";

    public static string NewTag() => RandomNumberGenerator.GetHexString(TagLength, lowercase: true);

    public static bool IsTag(ReadOnlySpan<char> text) => text.Length == TagLength && !text.ContainsAnyExcept(HexDigits);

    /// <returns>Null for the name of a joined machine.</returns>
    public static FleetWorker? Parse(string name) => name.Split(':') is [var fleet, var tag] && IsTag(tag) ? new(fleet, tag) : null;

    /// <summary>Whether a further replica's name has the form that <see cref="ReplicaOf"/> gives. It allocates nothing.</summary>
    public static bool IsReplica(ExpertId replica) =>
        replica.Value.Length > TagLength && replica.Value[^(TagLength + 1)] == '.' && IsTag(replica.Value.AsSpan(^TagLength));

    /// <summary>The tag in a name that <see cref="ReplicaOf"/> has made.</summary>
    public static string TagIn(ExpertId replica) => replica.Value[(replica.Value.LastIndexOf('.') + 1)..];

    /// <summary>The name of its replica of an expert. Every router makes the same, so they share the replica without talking to each other.</summary>
    public ExpertId ReplicaOf(ExpertId expert)
    {
        const int Room = MaxIdLength - TagLength - 1;
        // Long names may begin alike, so a hash stands for the part that is cut.
        var name = expert.Value.Length <= Room ? expert.Value
            : expert.Value[..(Room - TagLength)] + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(expert.Value)))[..TagLength];
        return ExpertId.Parse($"{name}.{Tag}");
    }
}
