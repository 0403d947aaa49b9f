using Mesh.Accounts.Users;
using Mesh.Contracts.Observations;
using Mesh.Contracts.Requests;
using Mesh.Features.Requests;
using Mesh.Features.Requests.Observing;
using Mesh.Platform.Keys;
using Router.Api.Http;
using Router.Api.Http.Errors;
using Router.Api.Http.Origin;
using Router.Api.Http.Security;

namespace Router.Api.Features.Requests;

/// <summary>Notes which requests were refused, and whose key was used. It sees how an answer ended, so it stands before what words errors.</summary>
internal sealed class RequestWatch(RequestDelegate next, RecentAccess access)
{
    public async Task InvokeAsync(HttpContext context)
    {
        await next(context);
        var source = context.Connection.RemoteIpAddress?.ToString() ?? "";
        var key = Authentication.KeyName(context);
        // A page that follows the records would look like heavy use of its key. So would the mesh's own services.
        if (key is not null && MeshIdentity.Of(context)!.Kind != CredentialKind.Service)
            access.OnKey(key, context.Response.StatusCode, source, BackgroundRequests.IsMarked(context) || ReadsRecords(context));
        if (ErrorBody.SentTo(context) is { } error && KindOf(error) is { } kind)
            access.OnRefused(kind, key, source, context.Request.Path.Value ?? "");
        // It is refused while its body is read, before any recording has begun. A GET only asks about the model.
        if (ErrorBody.SentTo(context) is ForbiddenModelException refusal && HttpMethods.IsPost(context.Request.Method))
            context.RequestServices.GetRequiredService<RequestRecorder>().Begin(context.Origin, refusal.Model, null).End(refusal, hasLeft: false);
    }

    private static bool ReadsRecords(HttpContext context) =>
        (context.Request.Path.Value is "/mesh/requests" or "/mesh/requests/running" or "/mesh/why" or "/mesh/demand" or "/mesh/chats"
            or "/mesh/chats/exchange" || (context.Request.Path == "/v1/batches" && Waking.OnlyWatches(context.Request)))
        && context.Response.StatusCode == StatusCodes.Status200OK;

    private static string? KindOf(ApiException error) => error switch
    {
        { Code: HttpErrors.WrongKey } => SecurityEventKind.WrongKey,
        { Status: StatusCodes.Status401Unauthorized } => SecurityEventKind.MissingKey,
        { Code: Authentication.ForeignHost } => SecurityEventKind.ForeignHost,
        { Code: Authentication.ForeignOrigin } => SecurityEventKind.ForeignOrigin,
        { Status: StatusCodes.Status429TooManyRequests, IsBackground: false } => SecurityEventKind.RateLimited,
        { Status: StatusCodes.Status400BadRequest } => SecurityEventKind.BadRequest,
        _ => null,
    };
}
