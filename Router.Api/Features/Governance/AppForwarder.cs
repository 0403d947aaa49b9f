using System.Collections.Concurrent;
using Mesh.Contracts.Requests;
using Mesh.Features.Apps;
using Mesh.Governance.Http;
using Microsoft.AspNetCore.Http.Features;
using Router.Api.Http.Security;
using Yarp.ReverseProxy.Forwarder;

namespace Router.Api.Features.Governance;

/// <summary>Hands a request on to another app of the mesh, and its answer back as it comes.</summary>
internal sealed partial class AppForwarder(IHttpForwarder forwarder, MeshApps apps, ILogger<AppForwarder> log)
{
    private const int MaxBytes = (1 << 20) + (64 << 10);   // an artifact and some room

    /// <summary>Longest silence; whoever asks to wait is answered within a minute.</summary>
    private static readonly ForwarderRequestConfig Config = new() { ActivityTimeout = TimeSpan.FromSeconds(100) };

    /// <summary>For whoever halts: governance waits no longer for nodes, store and quorum. Where its sidecar hangs the router answers, and governance has it from its node.</summary>
    private static readonly ForwarderRequestConfig HaltConfig = new() { ActivityTimeout = TimeSpan.FromSeconds(15) };

    /// <summary>The apps whose outage is in the log already.</summary>
    private readonly ConcurrentDictionary<MeshApp, bool> _away = [];

    /// <param name="isHalt">An answer that comes late or says that governance failed is as good as none.</param>
    /// <exception cref="ApiException">503: the app is away.</exception>
    public async Task SendAsync(HttpContext context, MeshApp app, bool isHalt = false)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = MaxBytes;
        var error = await forwarder.SendAsync(context, app.Address, apps.Client, isHalt ? HaltConfig : Config, new Transform(isHalt));
        if (error == ForwarderError.None)
        {
            _away.TryRemove(app, out _);
            return;
        }
        if (context.Response.HasStarted || context.RequestAborted.IsCancellationRequested)
            return;
        if (error is ForwarderError.RequestBodyClient)
            throw new HttpException(
                StatusCodes.Status413PayloadTooLarge, $"The request body is too large: the limit is {MaxBytes} bytes.", code: "body_too_large");
        var cause = context.GetForwarderErrorFeature()?.Exception?.GetBaseException();
        if (_away.TryAdd(app, true))
            LogAway(app.Id, cause?.Message);
        throw app.Away();
    }

    // No warning: the apps start in any order, so a request may come before its app is up.
    [LoggerMessage(LogLevel.Information, "{App} is unavailable, so requests for it get status 503: {Reason}")]
    private partial void LogAway(string app, string? reason);

    /// <param name="isWorking">Whoever asks wants an app that works: its own failure is as good as no answer.</param>
    private sealed class Transform(bool isWorking) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(HttpContext context, HttpRequestMessage request, string prefix, CancellationToken cancellationToken)
        {
            await base.TransformRequestAsync(context, request, prefix, cancellationToken);
            request.Headers.Host = null;
            // The key and the page that asks are this router's affair; acts are signed.
            foreach (var name in (ReadOnlySpan<string>)["Authorization", "x-api-key", "api-key", "Cookie", "Origin", "dapr-api-token", AdminMark.Header])
                request.Headers.Remove(name);
            if (Authentication.IsAdmin(context))
                request.Headers.Add(AdminMark.Header, "true");
        }

        /// <summary>The sidecar's own error is not an answer of the app's.</summary>
        public override async ValueTask<bool> TransformResponseAsync(HttpContext context, HttpResponseMessage? response, CancellationToken cancellationToken)
        {
            if (response is not null && ((isWorking && (int)response.StatusCode >= 500) || await SidecarError.IsAsync(response, cancellationToken)))
                throw new HttpRequestException($"The call ended with status {(int)response.StatusCode}.");
            return await base.TransformResponseAsync(context, response, cancellationToken);
        }
    }
}
