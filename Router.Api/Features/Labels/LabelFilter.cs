using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Router.Api.Features.Audits;
using Router.Api.Protocols.Writing;

namespace Router.Api.Features.Labels;

/// <summary>An answer's label: at least derived, and as bad as the worst part of what it answers.</summary>
/// <param name="Override">What allowed its quarantined part.</param>
internal sealed record AnswerLabel(Label Label, UsedOverride? Override = null);

/// <summary>Joins the labels of a request's parts, refuses what is quarantined, and has the answer made, labelled and remembered.</summary>
internal sealed class LabelledRunner(CompletionRunner runner, AnswerLabels answers, OverrideDesk overrides, ReceiptDesk receipts, IMeshNode node, TimeProvider time)
{
    /// <summary>Headers of the answer, and of a refusal the hash of the value.</summary>
    public const string Header = "x-mesh-label", OverrideHeader = "x-mesh-override", ValueHeader = "x-mesh-value";

    /// <exception cref="ApiException">400 <c>quarantined_value</c>: a part is quarantined, and the request names no override that allows it.</exception>
    public async Task RunAsync(HttpContext context, Completion completion, IReadOnlyList<RequestPart> parts, ICompletionFormat format)
    {
        var fields = completion.Settings.Labels;
        var label = fields.Named.Join(Label.Derived);
        var quarantined = new Dictionary<string, string>();   // hashes and reasons
        string? before = null;
        foreach (var part in parts)
        {
            var known = LabelOf(part, before, fields.Purpose);
            label = label.Join(known.Label);
            if (known.Label == Label.Quarantined)
                quarantined.TryAdd(part.Hash, known.Reason ?? "The request says so.");
            if (part.Source != PartSource.Answer)
                before = part.Hash;
        }
        var allowed = quarantined.Count == 0 ? null : await AllowAsync(context, completion.Id, fields.Override, quarantined);
        completion.Label = new(label, allowed);
        context.Response.Headers[Header] = label.Name();
        if (allowed is not null)
            context.Response.Headers[OverrideHeader] = allowed.Id;
        ICompletionFormat labelled = new LabelledFormat(format, answers, before);
        await runner.RunAsync(context, completion, completion.Settings.Receipt ? new ReceiptFormat(labelled, receipts) : labelled);
    }

    private KnownLabel LabelOf(RequestPart part, string? before, string? purpose)
    {
        if (answers.Find(part.Hash) is { Label: Label.Quarantined } bad)
            return bad;
        var known = part.Source switch
        {
            PartSource.People => new(Label.Trusted),
            PartSource.Outside => new(Label.External),
            _ => answers.Find(AnswerLabels.KeyOf(part.Hash, part.Length, before)) ?? new(Label.Derived),
        };
        var label = known.Label.Join(part.Named);
        return label == Label.External && IsPromoted(part.Hash, purpose) ? new(Label.Derived) : known with { Label = label };
    }

    private bool IsPromoted(string hash, string? purpose) =>
        purpose is not null && node.Configuration?.Labels?.IsPromoted(hash, purpose, time.GetUtcNow().ToUnixTimeSeconds()) == true;

    /// <summary>An override is used up by the request that is let through with it, and by no other.</summary>
    private async Task<UsedOverride> AllowAsync(HttpContext context, string completion, string? id, Dictionary<string, string> quarantined)
    {
        var (hash, reason) = quarantined.First();
        if (id is not null && quarantined.Count == 1 && node.IsGoverned)
            return await overrides.UseAsync(id, hash, completion, context.RequestAborted);
        context.Response.Headers[ValueHeader] = hash;
        var way = !node.IsGoverned ? "Nobody governs this mesh, so nobody can allow it: leave it out."
            : quarantined.Count > 1 ? $"The request has {quarantined.Count} such values, and an override allows one: leave the others out."
            : $"Leave it out, or name an override as 'mesh.override': mesh override {hash} --reason '...'";
        throw ApiErrors.Invalid(null, $"The request contains the quarantined value {hash}. {reason} {way}", ApiErrors.QuarantinedValue);
    }
}
