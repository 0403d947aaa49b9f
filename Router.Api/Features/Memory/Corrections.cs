using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Features;
using Mesh.Features.Memory;
using Mesh.Features.Memory.Recall;
using Mesh.Features.Memory.Storage;
using Mesh.Memory.Subjects;
using Mesh.Platform.Keys;
using Router.Api.Http;
using Router.Api.Http.Security;

namespace Router.Api.Features.Memory;

/// <summary>Makes memories of the corrections in ratings.</summary>
internal sealed class Corrections(MemoryFields fields, MemoryWriter writer, MemoryTable table, RecentAnswers recent, IKnownLabels labels) : ICorrections
{
    public async Task AddAsync(HttpContext context, JsonFields rating, string completion)
    {
        var caller = Caller.Of(context);
        var answer = recent.Find(caller, completion);
        var prompt = rating.HasSome("prompt") ? MemoryFields.Text(rating, "prompt", MemoryLimits.MaxQuestion) : null;
        // Clients also send the last message as it was. Only the router has the turns before it.
        var question = prompt is not null && Envelope.Remove(prompt) != answer?.Question?.Typed ? new(prompt, []) : answer?.Question ?? throw ApiErrors.Invalid(
            "prompt", $"This router does not have the question of that answer. Send it as 'prompt', in at most {MemoryLimits.MaxQuestion} characters.", "unknown_answer");
        // A correction is often the answer with a few words changed.
        var typed = fields.Read(rating, caller, prompt ?? question.Typed, labels.IsTainted(completion) ? Label.External : Label.Trusted);
        var used = answer is { Used: { } id } && question == answer.Question ? table.Find(caller, id)?.Question : null;
        var draft = fields.Read(rating, caller, question.ToStore(typed.Correction, used).Replace('\0', ' ').Trim(), typed.Label);
        var added = await MemoryEndpoints.WithStoreAsync(() => writer.AddAsync([draft], context.RequestAborted));
        context.Response.Headers[MemoryHeaders.Memory] = added[0].Memory.Id;
        context.Response.Headers[MemoryHeaders.SuggestedEmbedder] = added[0].SuggestedEmbedder;
    }

    public bool MayRepeatMemory(Caller caller, string completion) => recent.Find(caller, completion)?.IsPrivate ?? table.MayHaveAnyFor(caller);
}
