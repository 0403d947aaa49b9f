using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;

namespace Mesh.Serving.Running;

/// <summary>Which prompts the members of an ensemble take. Without members there is no limit: the request waits for one.</summary>
internal static class PromptLimits
{
    public static int WindowOf(IEnumerable<ExpertPeer> members) => ContextWindow.Of(members.Select(peer => peer.Card)) is > 0 and var window ? window : int.MaxValue;

    /// <summary>What limits the context of the member that sets the window.</summary>
    public static ContextLimit CauseOf(IEnumerable<ExpertPeer> members)
    {
        ModelCard[] cards = [.. members.Select(peer => peer.Card)];
        var window = ContextWindow.Of(cards);
        return Array.Find(cards, card => card.ContextLength == window)?.ContextLimit ?? default;
    }

    /// <summary>The family's tokenizer may have more padding tokens than any of the members that answer.</summary>
    /// <exception cref="ApiException">Invalid: a prompt has such a token.</exception>
    public static void CheckTokens(IReadOnlyList<int[]> prompts, string field, IEnumerable<ModelCard> members)
    {
        var size = members.Select(card => card.VocabularySize).DefaultIfEmpty(int.MaxValue).Max();
        foreach (var prompt in prompts)
            if (ImageCells.IndexOfUnknown(prompt, size) is >= 0 and var index)
                throw ApiErrors.UnknownToken(field, index, size);
    }
}
