using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Fieldprint.Audits;

/// <summary>Has an equal model read a session as one prompt, and compares what it says with what the audited expert said.</summary>
/// <param name="equal">Same weights and K/V types as the audited expert; whatever else it does goes on beside.</param>
/// <param name="newSession">Gives the id of each session at the equal model. Default: a random one.</param>
public sealed class ReplayReader(IExpertChannel equal, Func<SessionId>? newSession = null)
{
    /// <summary>Most tokens in a step, so that a caller who wants to pause does not wait for a whole prompt.</summary>
    public const int MostStepTokens = 256;

    private const int MostMisses = 3;

    /// <summary>
    /// Each item is what one step brought, which is nothing while a prompt is read that the expert said nothing of. No step is under way while the caller handles an item, so it
    /// can pause there for as long as it likes: a cache that is lost meanwhile is filled again.
    /// </summary>
    /// <exception cref="ReplayException">The equal model did not answer a step; the audit can be tried again from the start.</exception>
    /// <exception cref="ExpertUnreachableException">As <see cref="IExpertChannel.StepAsync"/>.</exception>
    public async IAsyncEnumerable<IReadOnlyList<PrintComparison>> CompareAsync(SessionReplay replay, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var (request, reply, text, misses) = (new StepRequest(), new StepReply(), new List<ReplayToken>(), 0);
        var session = newSession?.Invoke() ?? SessionId.New();
        try
        {
            foreach (var segment in replay.Segments)
            {
                text.RemoveRange(segment.Position, text.Count - segment.Position);
                text.AddRange(segment.Tokens);
                // What is compared is not compared again, even if it has to be read again.
                for (var (next, compared) = (segment.Position, segment.Position); next < text.Count;)
                {
                    request.Reset(session, request.Turn + 1, next);
                    request.Scope = replay.Scope.InMemory();   // it stays off the disk, and a private session stays private
                    Ask(request, text, compared);
                    await equal.StepAsync(request, reply, cancellationToken);
                    if (reply.Status == StepStatus.NeedFrom && reply.NeedFrom < next && misses++ < MostMisses)
                    {
                        next = reply.NeedFrom;
                        continue;
                    }
                    if (reply.Status != StepStatus.Ok || reply.DistributionCount != request.Drafts + 1)
                        throw new ReplayException(reply.Status);
                    next += request.TokenCount;
                    yield return Compare(text, compared, next, reply);
                    if (next > compared)
                        (compared, misses) = (next, 0);
                }
            }
        }
        finally
        {
            equal.Release(session);
        }
    }

    /// <param name="reply">Ends with what is said of the token before <paramref name="end"/>.</param>
    private static List<PrintComparison> Compare(List<ReplayToken> text, int from, int end, StepReply reply)
    {
        var comparisons = new List<PrintComparison>();
        for (var i = from; i < end; i++)
        {
            var score = i - end + reply.ScoreCount;
            // Nothing foretells the first token of all: who has a score for it made it up.
            if (score >= 0 || i == 0)
                foreach (var claimed in text[i].Scores)
                    comparisons.Add(PrintComparison.OfScore(i - 1, claimed, score >= 0 ? reply.Scores[score] : float.NegativeInfinity));
            foreach (var claimed in text[i].Distributions)
                comparisons.Add(PrintComparison.Of(i, claimed, reply.Distributions[i - end + reply.DistributionCount]));
        }
        return comparisons;
    }

    /// <summary>As many tokens as one reply can answer for.</summary>
    private static void Ask(StepRequest request, List<ReplayToken> text, int compared)
    {
        var (end, first, scores) = (Math.Min(text.Count, request.Position + MostStepTokens), -1, 0);
        for (var i = request.Position; i < end; i++)
        {
            request.Append(text[i].Id);
            if (i < compared)
                continue;
            if (scores == 0 && text[i].Scores.Count > 0)
                scores = i + 1;
            if (first >= 0 || text[i].Distributions.Count == 0)
                continue;
            first = i;
            // A prompt ends its step, as it did at the expert: larger batches are rounded otherwise, and the greatest honest differences come from there.
            end = Math.Min(end, i - request.Position > StepLimits.Drafts ? i + 1 : i + 1 + StepLimits.Drafts);
        }
        request.Drafts = first < 0 ? 0 : end - 1 - first;
        request.Scores = scores == 0 ? 0 : end + 1 - scores;
    }
}

/// <summary>The equal model could not answer a step of an audit; this says nothing of the audited expert.</summary>
public sealed class ReplayException(StepStatus status) : Exception($"The reference model answered '{status}' to a step of an audit.")
{
    public StepStatus Status { get; } = status;
}
