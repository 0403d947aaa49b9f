using Mesh.Chat.Thoughts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Racing;

/// <summary>Whether a request may race, and on which replicas.</summary>
internal static class RaceRules
{
    public const string NoIdleReplica = "No other trusted replica of this model is idle.";

    /// <exception cref="ApiException">Invalid: it asks for a race, and for something that a race cannot give.</exception>
    public static void Check(AnswerRequest request, ModelDirectory models)
    {
        if (request.Settings is not { Race: > 1 } settings)
            return;
        var conflict = settings.Samples is not null || models.ConsensusOf(settings.Model) is not null
            ? ("mesh.race", "a consensus needs every answer, but a race stops all except one.")
            : Samples.ConflictOf(request, "a race");
        if (conflict is var (field, reason))
            throw ApiErrors.Invalid(field, $"Invalid '{field}': {reason}");
    }

    /// <summary>As the request says, or else its model's entry. 1 is no race.</summary>
    public static int SamplesOf(AnswerRequest request, ModelDirectory models) => request.Settings.Race
        ?? (request.Settings.Kind == RequestKind.User && Samples.ConflictOf(request, "") is null ? models.RaceOf(request.Settings.Model) : null) ?? 1;

    /// <param name="run">It is routed.</param>
    /// <returns>A sentence for the client. Null: it may race.</returns>
    public static string? WhyNot(AnswerRun run) => run switch
    {
        { Plan: not { Settings: { Kind: RequestKind.User, MaxTime: null }, Request: { Begun: null, Canary: null } } } or { Overflow: not null } =>
            "This kind of request does not race.",
        { Part: not null } => "Other experts answer parts of this question.",
        _ when !MayThink(run.Plan) => "The model does not reason for this request.",
        { Routing.Current.Options.Deterministic: true } => "The answer must be deterministic.",
        { Samples: < 2 } => "What is left of the key's budget does not cover more samples.",
        _ => null,
    };

    /// <summary>
    /// For each expert of the answer, the replicas that may race. An untrusted one could win by ending its thought early.
    /// One with a shorter context could win, and then have no room for its answer.
    /// </summary>
    /// <returns>Null: some expert has only one, or the samples would not all have the same experts.</returns>
    public static ExpertPeer[][]? ReplicasOf(AnswerRun run)
    {
        var (routing, peers) = (run.Routing.Current, PeerIndex.Of(run.Model.Pool.Experts.Peers));
        var needed = (long)run.Plan.Prompts[0].Length + run.Plan.MaxTokens;
        ExpertPeer[][] experts = [.. run.Writers.Where(writer => run.Model.Only is not { } only || peers.ExpertOf(only) == writer.Id)
            .Select(writer => Array.FindAll(peers.ReplicasOf(writer.Id), peer => routing.Experts.Admits(peer) && IdleReplicas.IsTrusted(peer)
                && (peer.Card.IsOnServer || peer.Card.ContextLength >= Math.Min(needed, writer.Card.ContextLength))))];
        return experts.Length > 0 && experts.Length <= routing.Options.MaxReaders && Array.TrueForAll(experts, all => all.Length > 1) ? experts : null;
    }

    /// <summary>Only its answer shows whether another server's model reasons.</summary>
    private static bool MayThink(AnswerPlan plan) => plan.Request.Input is AnswerInput.Chat && (plan.ForServers is not null || plan.Reasoning is not null)
        && plan.Settings.Form.ThoughtBudget != 0 && !TemplateVariables.TurnsThinkingOff(plan.Settings.Form.Template);
}
