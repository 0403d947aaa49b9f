using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Router.Api.Features.Memory.Recall;
using Router.Api.Features.Memory.Storage;
using Router.Api.Http;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory.Routes;

/// <summary>Makes memories of the corrections in ratings.</summary>
internal sealed class Corrections(MemoryFields fields, MemoryWriter writer, MemoryTable table, RecentAnswers recent, IKnownLabels labels) : ICorrections
{
    public async Task AddAsync(HttpContext context, JsonFields rating, string completion)
    {
        var caller = Caller.Of(context);
        var question = rating.HasSome("prompt") ? MemoryFields.Text(rating, "prompt", MemoryLimits.MaxQuestion)
            : recent.Find(caller, completion)?.Question?.Replace('\0', ' ').Trim() ?? throw ApiErrors.Invalid(
                "prompt", $"This router does not have the question of that answer. Send it as 'prompt', in at most {MemoryLimits.MaxQuestion} characters.", "unknown_answer");
        // A correction is often the answer with a few words changed.
        var draft = fields.Read(rating, caller, question, labels.IsTainted(completion) ? Label.External : Label.Trusted);
        var added = await MemoryEndpoints.WithStoreAsync(() => writer.AddAsync([draft], context.RequestAborted));
        context.Response.Headers[MemoryHeaders.Memory] = added[0].Memory.Id;
        context.Response.Headers[MemoryHeaders.SuggestedEmbedder] = added[0].SuggestedEmbedder;
    }

    public bool MayRepeatMemory(Caller caller, string completion) => recent.Find(caller, completion)?.IsPrivate ?? table.MayHaveAnyFor(caller);
}
