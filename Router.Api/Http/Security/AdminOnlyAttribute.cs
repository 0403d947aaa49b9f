namespace Router.Api.Http.Security;

/// <summary>Marks an endpoint that no user's key opens, where keys are in use.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class AdminOnlyAttribute : Attribute;

internal static class AdminOnly
{
    public static RouteHandlerBuilder ForAdmins(this RouteHandlerBuilder endpoint) => endpoint.WithMetadata(new AdminOnlyAttribute());
}
