using System.ComponentModel;
using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Contracts.Requests;
using Mesh.Features.Requests.Running;
using Mesh.Platform.Keys;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.Options;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Features.Users;

public sealed record UserViews(IReadOnlyList<UserView> Data);

public sealed record JoinRequest([property: Description("The user who stays: an id or a name.")] string Into);

public sealed record DeletedUser(string Id, [property: Description("How many of each kind there were.")] Dictionary<string, int> Deleted);

/// <summary><c>/mesh/users</c>, for admins. <c>{user}</c> is an id, or the name of a user or of a credential.</summary>
internal static partial class UserEndpoints
{
    private const string Path = "/mesh/users", Tag = "Users";
    private const int FlushBytes = 64 << 10;

    public static void AddUsers(this IServiceCollection services)
    {
        services.AddSingleton<UserDirectory>().AddHostedService(provider => provider.GetRequiredService<UserDirectory>());
        services.AddSingleton<IUserJoins>(provider => provider.GetRequiredService<UserDirectory>());
        services.AddSingleton<UserResolver>().AddSingleton<UserMoves>().AddSingleton<UserList>().AddSingleton<UserData>();
    }

    public static void MapUsers(this IEndpointRouteBuilder app)
    {
        var routes = app.MapGroup("").AddEndpointFilter(RequireRoleAsync);
        routes.MapGet(Path, ListAsync).ForAdmins().Describe(Tag, "Lists the users, with their keys, machines and sign-ins.", 403);
        routes.MapGet(Path + "/{user}/export", ExportAsync).ForAdmins().Produces<JsonElement>()
            .Describe(Tag, "Returns all data of a user: one list for each kind, such as `memories` and `chats`.", 403, 404, 409);
        routes.MapDelete(Path + "/{user}", DeleteAsync).ForAdmins().Describe(Tag, "Deletes all data of a user. It revokes no credential.", 403, 404, 409);
        routes.MapPost(Path + "/{user}/join", JoinAsync).ForAdmins().Accepts<JoinRequest>("application/json")
            .Describe(Tag, "Gives a user's credentials and data to another user. It cannot be undone.", 403, 404, 409);
    }

    /// <summary>Keys from before there were roles count as admins, but everybody got such a key. An upgrade must not show them others' data.</summary>
    private static ValueTask<object?> RequireRoleAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next) =>
        Authentication.KeyOf(context.HttpContext) is not { Role: null } key ? next(context) : throw new HttpException(StatusCodes.Status403Forbidden,
            $"The API key '{key.Name}' has no role. The mesh's operator can grant one with: mesh api-keys role {key.Name} admin", "admin_required");

    private static async Task<UserViews> ListAsync(HttpContext context, UserList users) => new(await users.ReadAsync(context.RequestAborted));

    /// <summary>If a store fails midway, the connection is cut, so that nobody takes the export for whole.</summary>
    private static async Task ExportAsync(HttpContext context, string user, UserList users, UserData data, ILogger<UserList> log)
    {
        var found = UserList.Find(await users.ReadAsync(context.RequestAborted), user, "user");
        LogAct(log, Caller.Of(context).Id, "export", found.Id);
        (context.Response.ContentType, context.Response.Headers.CacheControl) = (JsonResponse.ContentType, "no-store");
        await context.Response.StartAsync(context.RequestAborted);
        await using var json = new Utf8JsonWriter(context.Response.Body);
        json.WriteStartObject();
        json.WritePropertyName("user");
        JsonSerializer.SerializeToElement(found, context.RequestServices.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions).WriteTo(json);
        foreach (var kind in data.Kinds)
        {
            json.WriteStartArray(kind);
            await foreach (var item in data.ExportAsync(kind, found.Ids, context.RequestAborted))
            {
                item.WriteTo(json);
                if (json.BytesPending > FlushBytes)
                    await json.FlushAsync(context.RequestAborted);
            }
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }

    /// <summary>After a failure, the user is still listed while any data is left, and the call can be repeated.</summary>
    private static async Task<DeletedUser> DeleteAsync(
        HttpContext context, string user, UserList users, UserDirectory directory, UserData data, ILogger<UserList> log)
    {
        var found = UserList.Find(await users.ReadAsync(context.RequestAborted), user, "user");
        LogAct(log, Caller.Of(context).Id, "delete the data of", found.Id);
        // A request that ended later would leave data again.
        await context.RequestServices.GetRequiredService<UserRequests>().EndAsync(found.Ids, context.RequestAborted);
        directory.ForgetSignIns(found.Ids);
        return new(found.Id, await data.DeleteAsync(found.Ids, context.RequestAborted));
    }

    private static async Task<UserView> JoinAsync(
        HttpContext context, string user, UserList users, UserDirectory directory, UserData data, ILogger<UserList> log)
    {
        var into = await RequestBody.ReadAsync(context, body => body.RequiredText("into", 256));
        var all = await users.ReadAsync(context.RequestAborted);
        var (from, to) = (UserList.Find(all, user, "user"), UserList.Find(all, into, "into"));
        if (Caller.IsOfGuest(from.Id) || Caller.IsOfGuest(to.Id))
            throw ApiErrors.Invalid(null, "A guest cannot be joined. Give that person a key: mesh api-keys add NAME --user USER", "guest_not_joinable");
        LogAct(log, Caller.Of(context).Id, "join", from.Id, $" to '{to.Id}'");
        await directory.JoinAsync(from.Id, to.Id, context.RequestAborted);
        var ids = directory.Joins.Find(to.Id) ?? [to.Id];
        foreach (var id in ids.Skip(1))
            await data.MoveAsync(id, ids[0], context.RequestAborted);
        return UserList.Find(await users.ReadAsync(context.RequestAborted), ids[0], "into");
    }

    /// <summary>A warning, so that the default level keeps it.</summary>
    [LoggerMessage(LogLevel.Warning, "The admin '{Admin}' asked to {Act} the user '{User}'{Target}.")]
    private static partial void LogAct(ILogger log, string admin, string act, string user, string target = "");
}
