using System.Runtime.InteropServices;
using Mesh.Accounts.Limits;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Features.Chats;
using Mesh.Features.Chats.Storage;
using Mesh.Platform.Keys;
using Mesh.Store;
using Microsoft.AspNetCore.Mvc;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Chats;

/// <summary><c>/mesh/chats</c>. Another user's chat is not found, also for an admin.</summary>
internal static class ChatEndpoints
{
    /// <summary>For each user and router. Syncing does not count as requests, or an open page would use up the limit that is meant for questions.</summary>
    public const int CallsPerMinute = 1200;

    private const string Tag = "Chats", Bytes = "application/octet-stream";
    private const int MaxImageBytes = ImageLimits.Bytes;

    public static void AddChats(this IServiceCollection services)
    {
        services.AddSingleton<ChatAnswers>().AddSingleton(provider => new ChatStore(
            provider.GetRequiredService<Database>(), provider.GetService<ChatLimits>() ?? new(), provider.GetRequiredService<ChatAnswers>().ForgetAsync));
        services.AddSingleton<ChatWatch>().AddHostedService(provider => provider.GetRequiredService<ChatWatch>());
        services.AddSingleton<IUserData, ChatData>();
    }

    public static void MapChats(this IEndpointRouteBuilder app)
    {
        var calls = new MinuteCounts(app.ServiceProvider.GetRequiredService<TimeProvider>());
        var routes = app.MapGroup("").AddEndpointFilter((call, next) =>
        {
            call.HttpContext.Response.Headers.CacheControl = "no-store";
            return calls.TryAdd(Owner(call.HttpContext), CallsPerMinute) is not { } wait ? next(call)
                : throw ApiErrors.Busy($"Syncing chats is limited to {CallsPerMinute} calls a minute.", wait);
        });
        routes.MapGet("/mesh/chats", ReadStatusAsync)
            .Describe(Tag, "Says whether you sync chats. With `cursor`, it first waits up to 50 seconds for that to change.");
        routes.MapPut("/mesh/chats", ChooseAsync).Describe(Tag, "", 409)
            .Describe<ChatSyncRequest, ChatStatus>(Tag, "Turns sync on or off. Turning it off deletes your chats from the mesh.");
        routes.MapPost("/mesh/chats/exchange", ExchangeAsync)
            .Describe<ChatExchangeRequest, ChatChanges>(Tag, "Stores messages, titles and deletions, and returns what has changed after a cursor.");
        routes.MapPost("/mesh/chats/read", ReadAsync).Describe<ChatReadRequest, ChatPage>(Tag, "Returns the messages of your chats.");
        routes.MapPost("/mesh/chats/forget", ForgetAsync).Accepts<ChatForgetRequest>("application/json").Produces(StatusCodes.Status204NoContent)
            .Describe(Tag, "Ends and deletes your answers of a chat that the mesh does not store, with the texts of their questions and ratings.");
        routes.MapPut("/mesh/chats/images/{id}", AddImageAsync).WithMetadata(new RequestSizeLimitAttribute(MaxImageBytes + (1 << 20)))
            .Accepts<Stream>(Bytes).WithNumbers("life").Produces(StatusCodes.Status204NoContent)
            .Describe(Tag, "Stores an image of a chat. It is deleted with the chat.", 409, 413);
        routes.MapGet("/mesh/chats/images/{id}", ReadImageAsync).Produces<Stream>(StatusCodes.Status200OK, Bytes)
            .Describe(Tag, "Returns one of your images.", 404);
    }

    private static string Owner(HttpContext context) => Caller.Of(context).Id;

    private static async Task<ChatStatus> ReadStatusAsync(HttpContext context, ChatStore store, ChatWatch watch, string? cursor)
    {
        if (context.Request.Query.ContainsKey("cursor"))
            await watch.WaitAsync(Owner(context), cursor ?? "", context.RequestAborted);
        return await store.ReadStatusAsync(Owner(context), context.RequestAborted);
    }

    private static async Task<ChatStatus> ChooseAsync(HttpContext context, ChatStore store, ChatWatch watch)
    {
        var (sync, cursor) = await RequestBody.ReadAsync(context, ChatRequests.ReadChoice);
        if (sync)
            await store.TurnOnAsync(Owner(context), context.RequestAborted);
        else if (await store.TurnOffAsync(Owner(context), cursor, context.RequestAborted) is null)
            throw new HttpException(StatusCodes.Status409Conflict, "Another device has just changed your chats, so sync is still on. Try again.", "chats_changed");
        watch.OnChanged();
        return await store.ReadStatusAsync(Owner(context), context.RequestAborted);
    }

    private static async Task<ChatChanges> ExchangeAsync(HttpContext context, ChatStore store, ChatWatch watch)
    {
        var (epoch, cursor, writes) = await RequestBody.ReadAsync(context, ChatRequests.ReadExchange);
        var changes = await store.ExchangeAsync(Owner(context), epoch, cursor, writes, context.RequestAborted);
        if (writes.Count > 0)
            watch.OnChanged();
        Hold(context, changes.Chats);
        return changes;
    }

    private static async Task<ChatPage> ReadAsync(HttpContext context, ChatStore store)
    {
        var chats = await store.ReadAsync(Owner(context), await RequestBody.ReadAsync(context, ChatRequests.ReadWanted), context.RequestAborted);
        Hold(context, chats);
        return new(chats);
    }

    private static async Task<IResult> ForgetAsync(HttpContext context, ChatAnswers answers)
    {
        await answers.ForgetAsync(Owner(context), await RequestBody.ReadAsync(context, ChatRequests.ReadAnswers), context.RequestAborted);
        return Results.NoContent();
    }

    /// <summary>A reader may be slow, so a large answer counts as a large request does.</summary>
    private static void Hold(HttpContext context, IEnumerable<StoredChat> chats) => BodyBudget.ShareOf(context).GrowTo(chats.Sum(chat =>
        ChatLimits.RowBytes + (chat.Messages?.Sum(message => (long)JsonMarshal.GetRawUtf8Value(message).Length) ?? 0)));

    private static async Task<IResult> AddImageAsync(HttpContext context, ChatStore store, string id, string? epoch, string? chat, string? life)
    {
        (id, epoch, chat) = (ChatRequests.Name(id, "id"), ChatRequests.Name(epoch, "epoch"), ChatRequests.Name(chat, "chat"));
        var number = ListQuery.Number("life", life) ?? 0;
        return await store.AddImageAsync(Owner(context), epoch, chat, number, id, await ReadBytesAsync(context), context.RequestAborted) switch
        {
            (false, _) => throw new HttpException(StatusCodes.Status409Conflict, "Sync is off, or was turned on anew.", "chats_changed"),
            (_, { } refusal) => throw new HttpException(StatusCodes.Status413PayloadTooLarge, refusal, "chats_full"),
            _ => Results.NoContent(),
        };
    }

    private static async Task<IResult> ReadImageAsync(HttpContext context, ChatStore store, string id)
    {
        var name = ChatRequests.Name(id, "id");
        var image = await store.ReadAsync(Owner(context), rows => rows.ReadImage(name), context.RequestAborted)
            ?? throw ApiErrors.NotFound("You have no image with that id.", code: "image_not_found");
        BodyBudget.ShareOf(context).GrowTo(image.Length);
        // The bytes are the user's, so no browser may take them for a page.
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return Results.Bytes(image, Bytes);
    }

    private static async Task<byte[]> ReadBytesAsync(HttpContext context)
    {
        if (context.Request.Headers.ContentEncoding is { Count: > 0 } coding && coding != "identity")
            throw HttpErrors.UnknownEncoding(coding.ToString());
        var (share, buffer) = (BodyBudget.ShareOf(context), new byte[64 << 10]);
        using var body = new MemoryStream();
        try
        {
            while (context.Request.ContentLength is not > MaxImageBytes && body.Length <= MaxImageBytes)
            {
                if (await context.Request.Body.ReadAsync(buffer, context.RequestAborted) is not (> 0 and var read))
                    return body.ToArray();
                share.GrowTo(body.Length + read);
                body.Write(buffer, 0, read);
            }
        }
        catch (Exception fault) when (fault is InvalidDataException or InvalidOperationException)
        {
            throw ApiErrors.Invalid(null, "The request body does not match its 'Content-Encoding' header.", "invalid_encoding");
        }
        throw new HttpException(StatusCodes.Status413PayloadTooLarge, $"An image may have {MaxImageBytes >> 20} MiB.", "body_too_large");
    }
}
