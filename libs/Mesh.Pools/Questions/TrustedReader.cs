using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Pools.Queueing;
using Mesh.Templates;

namespace Mesh.Pools.Questions;

/// <summary>Has the router's own texts read. What comes of them routes everybody's questions, so only a replica on a trusted machine reads them.</summary>
/// <param name="replica">Gives one that is ready now; null: there is none.</param>
internal sealed class TrustedReader(StateBatches batches, Func<ExpertPeer?> replica, ITokenizer tokenizer, GenerationQueue queue)
{
    /// <summary>A user's question waits for at most so many texts.</summary>
    private const int AtOnce = 6;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(2);

    public ITokenizer Tokenizer => tokenizer;

    /// <param name="take">Is given each text's number, tokens and states, in order.</param>
    /// <param name="isUrgent">False: it is background work, which gives way to users.</param>
    /// <exception cref="ApiException">Unavailable: no replica does it.</exception>
    public async Task ReadAsync(IReadOnlyList<string> texts, Action<int, QuestionTokens, TextStates> take, bool isUrgent, CancellationToken cancellationToken)
    {
        foreach (var some in texts.Index().Chunk(AtOnce))
        {
            var reader = replica() ?? throw ApiErrors.NoExperts("It is not ready.");
            var tokens = Array.ConvertAll(some, text => QuestionPrompt.Of(tokenizer, text.Item));
            using var slot = isUrgent ? null : queue.EnterBackground();
            using var turn = isUrgent ? null : await queue.Background.EnterAsync(tokens.Sum(text => text.Tokens.Length), cancellationToken);
            // Alone, so that every router finds the same fields.
            var states = await batches.ReadAsync(reader, tokens, isAlone: true, CallTimeout, cancellationToken);
            for (var i = 0; i < some.Length; i++)
                take(some[i].Index, tokens[i], states[i]);
        }
    }
}
