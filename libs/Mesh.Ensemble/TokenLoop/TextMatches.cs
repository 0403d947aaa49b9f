using System.Numerics;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>What the places that agree with the text's end say of the next token.</summary>
/// <param name="Length">The longest match that it follows, in tokens.</param>
/// <param name="Alike">How many of the 32 tokens before that place agree, also behind a difference.</param>
/// <param name="Places">How many it follows.</param>
/// <param name="Share">Their part of all places' weight, above 0 and at most 1.</param>
internal readonly record struct MatchVote(int Token, int Length, int Alike, int Places, double Share);

/// <summary>The earlier places at which a text ends as it does now. They vote on its next tokens, and the better matches weigh more.</summary>
internal sealed class TextMatches
{
    /// <summary>So many of the newest places are taken that match one token, then as many older ones that match two, and then four.</summary>
    private const int PerLength = 24, Lengths = 3;

    private const int Compared = 32;

    /// <summary>A place so many tokens back has half the weight of the newest.</summary>
    private const double Near = 100;

    private readonly Place[] _places = new Place[PerLength * Lengths];
    private int _count;

    public bool IsEmpty => _count == 0;

    public void Find(ReadOnlySpan<int> text)
    {
        _count = 0;
        for (var before = text.Length - 1; _count < _places.Length; _count++)
        {
            var length = 1 << (_count / PerLength);
            if (before < length || text[..before].LastIndexOf(text[^length..]) is not (>= 0 and var found))
                return;
            var (next, equal) = (found + length, 0u);
            for (var back = 0; back < Math.Min(next, Compared); back++)
                equal |= text[next - back - 1] == text[^(back + 1)] ? 1u << back : 0;
            (_places[_count], before) = (new() { Next = next, Equal = equal }, next - 1);
        }
    }

    /// <summary>The token behind the text and the guess so far. Only the places that have it vote again. There must be a place.</summary>
    public MatchVote Vote(ReadOnlySpan<int> text, ReadOnlySpan<int> guess)
    {
        var places = _places.AsSpan(0, _count);
        var total = 0.0;
        foreach (ref var place in places)
        {
            // A match near the end repeats itself.
            place.Token = place.Next < text.Length ? text[place.Next] : guess[place.Next - text.Length];
            total += place.Weight = place.Length * place.Length * place.Alike / (Near + text.Length + guess.Length - place.Next);
        }
        var (token, most) = (int.MinValue, 0.0);
        foreach (ref var place in places)
        {
            if (place.Token == token)
                continue;
            var weight = 0.0;
            foreach (ref var other in places)
                weight += other.Token == place.Token ? other.Weight : 0;
            if (weight > most)
                (token, most) = (place.Token, weight);
        }
        var (length, alike) = (0, 0);
        _count = 0;
        foreach (var place in places)
            if (place.Token == token)
            {
                (length, alike) = (Math.Max(length, place.Length), Math.Max(alike, place.Alike));
                _places[_count++] = new() { Next = place.Next + 1, Equal = place.Equal << 1 | 1 };
            }
        return new(token, length, alike, _count, most / total);
    }

    private struct Place
    {
        /// <summary>The position of the token that it votes for.</summary>
        public int Next;

        /// <summary>A bit for each token before it that equals the one at the text's end; the lowest is the newest.</summary>
        public uint Equal;

        public int Token;
        public double Weight;

        public readonly int Length => BitOperations.TrailingZeroCount(~Equal);

        public readonly int Alike => BitOperations.PopCount(Equal);
    }
}
