namespace Mesh.Platform.Network;

/// <summary>The handlers of HTTP clients. None follows a redirect or keeps a cookie, so credentials go only where they were sent.</summary>
public static class HttpHandlers
{
    /// <summary>For this machine and the mesh's own parts. It uses no proxy.</summary>
    /// <param name="connectTimeout">Null: only the call's deadline counts.</param>
    public static SocketsHttpHandler Direct(TimeSpan? connectTimeout = null) => Create(useProxy: false, connectTimeout);

    /// <summary>For an address that may be outside. <see cref="MeshProxy"/> decides whether it needs the proxy.</summary>
    /// <inheritdoc cref="Direct"/>
    public static SocketsHttpHandler Proxied(TimeSpan? connectTimeout = null) => Create(useProxy: true, connectTimeout);

    private static SocketsHttpHandler Create(bool useProxy, TimeSpan? connectTimeout) =>
        new() { AllowAutoRedirect = false, UseCookies = false, UseProxy = useProxy, ConnectTimeout = connectTimeout ?? Timeout.InfiniteTimeSpan };
}
