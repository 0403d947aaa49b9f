using Mesh.Contracts.Requests;
using Mesh.Ensemble.Gating;
using Mesh.Features.Governance.Routing;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;

namespace Mesh.Features.Governance;

/// <summary>Gives a user's request its session, which follows people's decisions, and brings the gate file that a request names for itself.</summary>
public sealed class GovernanceFilter(PoolGovernance governance, GateArtifacts gates, PairedQuestions pairs) : IRoutingFilter
{
    private const string Parameter = "mesh.gate_hash";

    public async ValueTask RouteAsync(AnswerRun run, CancellationToken cancellationToken)
    {
        var gate = run.Plan.Settings.Ensemble?.GateHash is { } hash ? await BringAsync(hash, run.Model.Pool.Fingerprint, cancellationToken) : null;
        if (run.Plan.Settings.Kind == RequestKind.User)
        {
            var pool = governance.Of(run.Model.Pool);
            var session = pool.Begin(run, isTried: governance.Tried == run.Model.Pool);
            // The question is taken before the session is counted, so no report has enough sessions and misses that a pair is waiting.
            if (session.TriesCandidate)
                pairs.Watch(run, pool);
            run.RouteBy(session);
            run.AddObserver(session);
        }
        else if (run.Plan.Request.Canary is { } side)
            pairs.Route(run, side);
        if (gate is not null)
            run.AmendRouting(routing => routing with { GateModel = gate });
    }

    public async ValueTask<IEnumerable<string>> FavouritesAsync(AnswerRequest request, ModelPool pool, CancellationToken cancellationToken) =>
        request.Settings.Ensemble?.GateHash is { } hash ? (await BringAsync(hash, pool.Fingerprint, cancellationToken)).Experts : [];

    /// <param name="tokenizer">Fingerprint of the one that the experts have.</param>
    /// <exception cref="ApiException">Invalid: there is no such gate, or it is of no use here. Unavailable: governance, which has it, does not answer.</exception>
    private async Task<GateModel> BringAsync(string hash, string? tokenizer, CancellationToken cancellationToken)
    {
        try
        {
            var gate = await gates.EnsureAsync(hash, cancellationToken);
            return gate.Tokenizer == tokenizer
                ? gate
                : throw ApiErrors.Invalid(Parameter, $"Invalid '{Parameter}': that gate was trained for a different tokenizer than the experts use.");
        }
        catch (ArtifactUnavailableException missing) when (missing.IsMissing)
        {
            throw ApiErrors.Invalid(Parameter, $"Invalid '{Parameter}': governance has no artifact {hash}.", "gate_not_found");
        }
        catch (ArtifactUnavailableException away)
        {
            throw new ApiException(ErrorKind.Unavailable, $"The requested gate is not available. {away.Message}", Parameter, "gate_unavailable")
            {
                RetryAfter = TimeSpan.FromSeconds(5),
            };
        }
        catch (InvalidDataException fault)
        {
            throw ApiErrors.Invalid(Parameter, $"Invalid '{Parameter}': it is not a valid gate file. {fault.Message}");
        }
    }
}
