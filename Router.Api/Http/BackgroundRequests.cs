namespace Router.Api.Http;

/// <summary>Remembers that a request is the mesh's own work, for whoever looks at it after it was answered.</summary>
internal static class BackgroundRequests
{
    public static void Mark(HttpContext context) => context.Items[typeof(BackgroundRequests)] = true;

    public static bool IsMarked(HttpContext context) => context.Items.ContainsKey(typeof(BackgroundRequests));
}
