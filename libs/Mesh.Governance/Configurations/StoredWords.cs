using System.Text;

namespace Mesh.Governance.Configurations;

/// <summary>
/// How a configuration holds a list of ASCII words. Joined machines of earlier releases refuse a field that they do not know.
/// So, like shared memories, the words are promotions that ended in 1970: separated and padded by spaces, they fill
/// the hashes of purposes such as <c>voters-0</c>, <c>voters-1</c> and so on.
/// </summary>
internal sealed class StoredWords(string purpose)
{
    /// <summary>Of all lists together. The other promotions are left for <see cref="MeshConfiguration.AllowsAlone"/> and values.</summary>
    private const int MaxPieces = LabelSettings.MostPromotions - 4;

    private const int HashBytes = 32;

    /// <summary>Format 11.</summary>
    public static StoredWords Voters { get; } = new("voters-");

    /// <summary>Format 20; see <see cref="StoredModels"/>.</summary>
    public static StoredWords Models { get; } = new("models-");

    public static bool Fit(LabelSettings? labels) => (labels?.Promotions ?? []).Count(p => Voters.IsPiece(p) || Models.IsPiece(p)) <= MaxPieces;

    public bool IsPiece(Promotion promotion) => promotion.Until == 1 && promotion.Purpose.StartsWith(purpose, StringComparison.Ordinal);

    public Promotion[] Write(IEnumerable<string> words) => [.. string.Join(' ', words).Chunk(HashBytes).Select((piece, i) =>
        new Promotion(Convert.ToHexStringLower(Encoding.ASCII.GetBytes(new string(piece).PadRight(HashBytes))), $"{purpose}{i}", 1))];

    public string[] Read(LabelSettings? labels)
    {
        var pieces = (labels?.Promotions ?? []).Where(IsPiece).Select(piece => Encoding.ASCII.GetString(Convert.FromHexString(piece.Hash)));
        return string.Concat(pieces).Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }
}
