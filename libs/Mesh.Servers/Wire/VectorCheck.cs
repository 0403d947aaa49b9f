using Mesh.Contracts.Servers;

namespace Mesh.Servers.Wire;

/// <summary>Keeps the promises of <see cref="ServerVectors"/>.</summary>
internal static class VectorCheck
{
    /// <summary>Scales the vectors in place.</summary>
    public static ServerVectors Of(ServerTexts request, IReadOnlyList<float[]> vectors, long tokens)
    {
        var maxLength = request.Query is null ? ServerLimits.MaxDimensions : 1;
        if (vectors.Count != request.Texts.Count || tokens is < 0 or > ServerLimits.MaxTokenCount
            || vectors.Any(vector => vector.Length == 0 || vector.Length > maxLength || vector.Length != vectors[0].Length || !Array.TrueForAll(vector, float.IsFinite)))
            throw Faults.Invalid("invalid vectors");
        if (request is { Query: null, IsRaw: false })
            foreach (var vector in vectors)
                Normalise(vector);
        return new(vectors, (int)tokens);
    }

    public static ServerVectors Join(ServerTexts request, List<ServerVectors> parts) =>
        Of(request, [.. parts.SelectMany(part => part.Vectors)], parts.Sum(part => (long)part.Tokens)) with { Truncated = parts.Sum(part => part.Truncated) };

    private static void Normalise(float[] vector)
    {
        var length = Math.Sqrt(vector.Sum(number => (double)number * number));
        if (length == 0)
            throw Faults.Invalid("a vector of zeros");
        // A vector that is already normalised keeps the server's own digits.
        if (Math.Abs(length - 1) > 1e-5)
            foreach (ref var number in vector.AsSpan())
                number = (float)(number / length);
    }
}
