using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Consensus;

/// <summary>The requests that one request for a consensus becomes.</summary>
/// <param name="Asked">As the client sent it.</param>
/// <param name="Escalation">Null: the vote also decides a disagreement.</param>
internal sealed record ConsensusPlan(AnswerRequest Asked, IReadOnlyList<(AnswerRequest Request, decimal Weight)> Members, AnswerRequest? Escalation)
{
    private const string SamplesField = "mesh.consensus", EscalateField = "mesh.escalate";

    public bool AreSamples => Asked.Settings.Samples is not null;

    public bool IsOfAnyFamily => !AreSamples || Escalation is not null;

    /// <summary>The last thing that the user said, or the prompt.</summary>
    public string Question => Asked.Input switch
    {
        AnswerInput.Chat chat => chat.Turns.LastOrDefault(turn => turn.Role == "user")?.Words ?? "",
        AnswerInput.Text text => string.Concat(text.Texts[0].Parts.Select(part => part.Text)),
        _ => "",
    };

    /// <returns>Null: the request asks for no consensus.</returns>
    /// <exception cref="ApiException">Invalid: it also asks for something that a consensus cannot give.</exception>
    public static ConsensusPlan? Of(AnswerRequest request, ModelDirectory models)
    {
        var settings = request.Settings;
        var listed = settings.Kind == RequestKind.Preview ? null : models.ConsensusOf(settings.Model);
        if (listed is null && settings.Samples is null)
            return settings.Escalate is null ? null : throw Invalid(EscalateField, $"it needs '{SamplesField}', or a model that is a consensus.");
        if (listed is not null && settings.Samples is not null)
            throw Invalid(SamplesField, $"the model '{settings.Model}' is a consensus already. Leave this field out, or name one of its members.");
        if (settings.Escalate is { } named && models.Find(named).Ensemble?.Consensus is not null)
            throw Invalid(EscalateField, $"'{named}' is a consensus itself. Name one larger model.");

        // All members read the same memories, or those without a correction could outvote the one that has it.
        var whole = request with { Id = null, Fallback = null, Settings = settings with { Stream = false, Samples = null, Escalate = null } };
        var members = listed?.Members.Select(member => (ForModel(whole, member.Model), member.Weight))
            ?? Samples.Of(whole, settings.Samples!.Value, models.Find(settings.Model).Tag).Select(sample => (sample, 1m));
        var plan = new ConsensusPlan(request, [.. members], (settings.Escalate ?? listed?.Escalate) is { } larger ? ForModel(whole, larger) : null);
        return plan.Conflict() is var (field, reason) ? throw Invalid(field, reason) : plan;
    }

    private static AnswerRequest ForModel(AnswerRequest request, string model) =>
        request with { Settings = request.Settings with { Model = model, Ensemble = request.Settings.Ensemble is { } own ? own with { Experts = null, GateHash = null } : null } };

    private static ApiException Invalid(string field, string reason) => ApiErrors.Invalid(field, $"Invalid '{field}': {reason}");

    private (string Field, string Reason)? Conflict()
    {
        const string NoIds = "the models of a consensus do not share token ids.";
        return Samples.ConflictOf(Asked, "a consensus") ?? Asked switch
        {
            { Settings: { Samples: null, Ensemble.Experts: not null } } => ("mesh.experts", "the catalogue names the members of this consensus."),
            { Settings: { Samples: null, Ensemble.GateHash: not null } } => ("mesh.gate_hash", "the members of this consensus answer without a gate."),
            _ when !IsOfAnyFamily => null,
            { Settings.StopTokens.Count: > 0 } => ("stop_token_ids", NoIds),
            { Settings.Sampling.LogitBias.Count: > 0 } => ("logit_bias", NoIds),
            { Input: AnswerInput.Chat { Before.Parts.Count: > 0 } } => ("context", NoIds),
            { Input: AnswerInput.Text text } when text.Texts[0].Parts.Any(part => part.Text is null) => (text.Field, NoIds),
            _ => null,
        };
    }
}
