using System.Numerics.Tensors;
using Mesh.Sampling;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>Compares each voter's first choice with that of the mixture. The token that is drawn plays no part.</summary>
internal static class Agreement
{
    public static void Tell(IGenerationObserver observer, List<Lane> lanes, Mixture mixture)
    {
        var asked = 0;
        foreach (var lane in lanes)
            asked += lane.IsVoter ? 1 : 0;
        if (asked < 2 || mixture.TopCount == 0)
            return;
        var top = mixture.Ids[TensorPrimitives.IndexOfMax(mixture.LogProbabilities[..mixture.TopCount])];
        foreach (var lane in lanes)
            if (lane.IsVoter)
                observer.OnMixed(lane.Peer, lane.HasAnswered && Prefers(lane, top, mixture.VocabularySize));
    }

    /// <summary>Rounding on the wire makes ties, and each of the tied tokens is a first choice.</summary>
    private static bool Prefers(Lane lane, int token, int vocabularySize)
    {
        var answer = lane.Distribution;
        var ids = answer.Ids[..(answer.Ids.LastIndexOfAnyInRange(0, vocabularySize - 1) + 1)];
        return ids.BinarySearch(token) is >= 0 and var index
            && answer.LogProbabilities[index] >= TensorPrimitives.Max(answer.LogProbabilities[..ids.Length]);
    }
}
