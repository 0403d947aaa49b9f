using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;

namespace Router.Api.Features.Audits;

/// <summary>Who had a part in an answer, and what each says to compute with.</summary>
internal sealed class AnswerParts(IExpertDirectory experts, TimeProvider time, IExpertActors? actors = null)
{
    /// <summary>An answer waits so long for the hash of a model; then its receipt goes without.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Most weight first.</summary>
    public async Task<AnswerPart[]> OfAsync(IReadOnlyDictionary<ExpertId, double> weights, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var sum = weights.Values.Sum();
        var experts = weights.Where(w => w.Value > 0).OrderByDescending(w => w.Value).Take(AnswerStatement.MostExperts);
        return await Task.WhenAll(experts.Select(async e => new AnswerPart(e.Key, (int)Math.Round(10_000 * e.Value / sum), await ModelAsync(e.Key, either.Token))));
    }

    private async Task<string?> ModelAsync(ExpertId expert, CancellationToken cancellationToken)
    {
        try
        {
            var replica = experts.ReplicaOf(expert);
            return actors is null ? null : await PatientCall.AskAsync(
                async () => await actors.IdentifyAsync(replica, cancellationToken) is { Length: > 0 } identity ? identity : null, Patience, time, cancellationToken);
        }
        catch (Exception fault) when (fault is ExpertUnreachableException or OperationCanceledException)
        {
            return null;
        }
    }
}
