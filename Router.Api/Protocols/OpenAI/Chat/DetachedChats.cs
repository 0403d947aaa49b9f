using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Contracts.Requests;
using Mesh.Features.Detached;
using Microsoft.AspNetCore.Connections.Features;
using Router.Api.Detached;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI.Chat;

/// <param name="IsStored">See <see cref="DetachedAnswer"/>.</param>
internal sealed record Detachment(bool IsStored);

/// <summary>Streamed chat completions that go on without their reader, as the console's do, and <c>/mesh/answers</c>.</summary>
internal static partial class DetachedChats
{
    public static void MapDetachedChats(this IEndpointRouteBuilder app)
    {
        app.MapGet("/mesh/answers/{id}", GetAsync).Produces<string>(contentType: "text/event-stream").Describe("Mesh",
            "Streams a chat completion that was sent with `mesh.detach`, from its start or behind the event `starting_after`.", StatusCodes.Status404NotFound);
        app.MapPost("/mesh/answers/{id}/cancel", CancelAsync).Produces(StatusCodes.Status204NoContent)
            .Describe("Mesh", "Stops such a completion, and keeps its events. With `if_exists=true`, a missing one is no error.", StatusCodes.Status404NotFound);
        app.MapDelete("/mesh/answers/{id}", DeleteAsync).Produces(StatusCodes.Status204NoContent)
            .Describe("Mesh", "Stops such a completion, and deletes its events. It takes `if_exists` too.", StatusCodes.Status404NotFound);
    }

    /// <returns>Null: the request does not ask for one.</returns>
    /// <exception cref="ApiException">400.</exception>
    public static Detachment? Read(in JsonFields body) => body.Object("mesh")?.Flag("detach") != true ? null
        : body.Flag("stream") ? new(IsStored: body.Flag("store", otherwise: true))
        : throw ApiErrors.Invalid("mesh.detach", "Invalid 'mesh.detach': it needs 'stream'.");

    /// <returns>False: it is to be answered as an ordinary request.</returns>
    public static async Task<bool> TryAnswerAsync(HttpContext context, Detachment detachment, ReplyWriter write, AnswerFormat format)
    {
        // A stream that this machine takes over from its home has the home's id.
        if (DoorRequests.IsTakingOver(context))
            return false;
        var (services, id) = (context.RequestServices, $"answer_{RandomNumberGenerator.GetHexString(32, lowercase: true)}");
        var answer = await services.GetRequiredService<AnswerStarter>().TryStartAsync(
            context, id, AnswerStarter.RefusalTimeout, (origin, channel) => write(origin, format, channel), detachment.IsStored);
        if (answer is not null)
            await services.GetRequiredService<AnswerSender>().SendFirstAsync(context, answer, LastEvent);
        return answer is not null;
    }

    private static async Task GetAsync(HttpContext context, string id, DetachedAnswers answers, AnswerSender sender)
    {
        var start = AnswerSender.StartOf(context.Request);
        if ((await answers.FindAsync(context, Checked(id)) ?? throw NotFound()) is { IsElsewhere: true, End: null })
        {
            // A load balancer may choose the router once for each connection.
            if (HttpProtocol.IsHttp11(context.Request.Protocol))
                context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
            throw new ApiException(ErrorKind.Unavailable, "Another router has this answer in its memory.", code: "answer_elsewhere")
            {
                RetryAfter = TimeSpan.FromSeconds(1),
            };
        }
        await sender.SendAsync(context, id, start, LastEvent);
    }

    private static async Task<IResult> CancelAsync(HttpContext context, string id, DetachedAnswers answers) =>
        Done(context, await answers.CancelAsync(context, Checked(id)) is not null);

    private static async Task<IResult> DeleteAsync(HttpContext context, string id, DetachedAnswers answers) =>
        Done(context, await answers.DeleteAsync(context, Checked(id)));

    /// <summary>A page may repeat either after a reload, and a browser reports each 404 as an error.</summary>
    private static IResult Done(HttpContext context, bool wasThere) =>
        wasThere || context.Request.Query["if_exists"] == "true" ? Results.NoContent() : throw NotFound();

    private static byte[] LastEvent(AnswerEnd end, int number) =>
        EventText.Of(null, JsonSerializer.SerializeToNode(new { error = end.Error }, JsonSerializerOptions.Web)!);

    private static string Checked(string id) => Id().IsMatch(id) ? id : throw NotFound();

    private static ApiException NotFound() => ApiErrors.NotFound("The router does not have this answer, or no longer.", "id", "answer_not_found");

    [GeneratedRegex(@"^answer_[0-9a-f]{32}\z")]
    private static partial Regex Id();
}
