using System.Text;
using Mesh.Contracts.Experts;

namespace Mesh.Governance.Configurations;

/// <summary>
/// How a configuration holds <see cref="MeshConfiguration.Voters"/> (format 11). Joined machines of earlier releases refuse a field that they
/// do not know. So, like shared memories, the voters are promotions that ended in 1970: their names, separated and padded by spaces, fill
/// the hashes of the purposes <c>voters-0</c>, <c>voters-1</c> and so on.
/// </summary>
internal static class StoredVoters
{
    private const string Purpose = "voters-";
    private const int HashBytes = 32;

    public static bool IsPiece(Promotion promotion) => promotion.Until == 1 && promotion.Purpose.StartsWith(Purpose, StringComparison.Ordinal);

    public static IEnumerable<Promotion> Write(IEnumerable<ExpertId> voters) => string.Join(' ', voters).Chunk(HashBytes).Select((piece, i) =>
        new Promotion(Convert.ToHexStringLower(Encoding.ASCII.GetBytes(new string(piece).PadRight(HashBytes))), $"{Purpose}{i}", 1));

    public static IEnumerable<ExpertId> Read(IEnumerable<Promotion> promotions)
    {
        var pieces = promotions.Where(IsPiece).Select(piece => Encoding.ASCII.GetString(Convert.FromHexString(piece.Hash)));
        foreach (var name in string.Concat(pieces).Split(' ', StringSplitOptions.RemoveEmptyEntries))
            if (ExpertId.TryParse(name, out var id))
                yield return id;
    }
}
