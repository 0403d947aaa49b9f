using System.Buffers;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features;
using Mesh.Features.Learning.Storage;
using Mesh.Features.Learning.Teaching;
using Mesh.Platform.Keys;
using Mesh.Store;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Learning;

/// <summary><c>POST /mesh/feedback</c>: a thumb up or down for an answer, stored and learned from.</summary>
internal static class FeedbackEndpoints
{
    private const int MaxText = 64 << 10;
    private const int MaxComment = 4000;
    private const int MaxExperts = 64;

    /// <summary>People accept answers that are poor and edit answers that are good, so it says less than a thumb.</summary>
    private const float ImpliedWeight = 0.5f;

    public static void MapFeedback(this IEndpointRouteBuilder app) =>
        app.MapPost("/mesh/feedback", KeepAsync).Accepts<FeedbackRequest>("application/json").Produces(StatusCodes.Status204NoContent)
            .Describe("Mesh", $"Stores a rating of an answer and learns from it. The header {Trainer.Header} says whether it was used for learning.");

    private static async Task KeepAsync(
        HttpContext context, RatingStore store, IRatingListener canary, Trainer trainer, HomeAnswers atHome, ICorrections corrections,
        IKnownLabels labels, Database database, TimeProvider time)
    {
        var line = new ArrayBufferWriter<byte>();
        var caller = Caller.Of(context);
        string completion;
        bool up;
        bool? implied;
        using (var document = await RequestBody.ReadAsync(context.Request, context.RequestAborted))
        {
            var body = new JsonFields(document.RootElement);
            var kind = body.Name("kind", "thumb", "check", "accepted", "edited") ?? "thumb";
            implied = kind switch { "accepted" => true, "edited" => false, _ => null };
            var corrects = body.Has("correction");
            up = body.OneOf("vote", ("up", true), ("down", false)) ?? implied ?? (corrects ? false : throw ApiErrors.Missing("vote"));
            completion = body.RequiredText("completion_id", 64);
            // Another router may know that its texts are private, or must stay on own machines.
            if (!await labels.CatchUpAsync(completion, context.RequestAborted))
                throw new StateStoreException(database.Fault ?? "The router's database does not answer.");
            using var json = Writers.Create(line);
            json.WriteStartObject();
            json.WriteString("at", time.GetUtcNow());
            json.WriteString("vote", up ? "up" : "down");
            json.WriteString("kind", kind);
            json.WriteString("completion_id", completion);
            json.WriteString("model", body.Text("model", 256));
            // Admins read the ratings, and deleting a memory does not change them.
            var isPrivate = corrects || corrections.MayRepeatMemory(caller, completion);
            foreach (var (name, maxLength) in new[] { ("prompt", MaxText), ("answer", MaxText), ("comment", MaxComment) })
                json.WriteString(name, body.Text(name, maxLength) is { } text && !isPrivate ? text : null);
            json.WriteString("key", caller.Name);
            if (caller.Fingerprint is { } fingerprint)
                json.WriteString(IRatingLines.KeyFingerprint, fingerprint);
            if (OwnMachines.AreDemanded(body, context.Request) || atHome.Contains(completion))
                json.WriteBoolean(IRatingLines.OwnMachines, true);
            WriteWeights(json, body);
            json.WriteEndObject();
            if (corrects)
                await corrections.AddAsync(context, body, completion);
        }
        await store.AppendAsync(line.WrittenMemory, context.RequestAborted);
        canary.OnRating(completion, up);
        // What was begun is ended, also when the caller leaves: the rating is stored already.
        var learned = await trainer.TakeAsync(
            completion, FeedbackQuery.CallerOf(context), caller.Fingerprint, up, implied is null ? 1 : ImpliedWeight, CancellationToken.None);
        context.Response.Headers[Trainer.Header] = learned;
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Mean share of each expert in the answer, as the client saw it.</summary>
    private static void WriteWeights(Utf8JsonWriter json, in JsonFields body)
    {
        if (body.Object("weights") is not { } weights)
            return;
        json.WriteStartObject("weights");
        foreach (var name in weights.PropertyNames(MaxExperts))
            json.WriteNumber(name, weights.Number(name, 0, 1) ?? 0);
        json.WriteEndObject();
    }
}
