using System.Runtime.CompilerServices;
using Mesh.Contracts;
using Mesh.Governance.Http.Doors;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Mesh.Governance.Http;

/// <summary>The server's side of <see cref="MeshProtocol"/>.</summary>
public static partial class ProtocolCheck
{
    private const int MaxLogged = 256;

    /// <summary>By each host's log. A peer that is refused asks again every few seconds.</summary>
    private static readonly ConditionalWeakTable<ILoggerFactory, HashSet<string>> Logged = [];

    /// <summary>Refuses a command of another protocol. Nodes are checked at their own routes.</summary>
    public static void UseProtocolCheck(this IApplicationBuilder app) =>
        app.Use((context, next) => context.Request.Path.StartsWithSegments("/chorus") ? next(context) : RefuseCommand(context) ?? next(context));

    /// <returns>Null: the request may pass. Clients of the APIs name no protocol, and always may.</returns>
    public static Task? RefuseCommand(HttpContext context) =>
        IsNamed(context) && MismatchOf(context, MeshProtocol.Command, MeshProtocol.Running) is { } mismatch
            ? DoorErrors.SendAsync(context, StatusCodes.Status409Conflict, MeshProtocol.Code, mismatch)
            : null;

    public static bool IsNamed(HttpContext context) => context.Request.Headers.ContainsKey(MeshProtocol.Header);

    /// <summary>Tells the caller this program's number, and logs a mismatch once.</summary>
    /// <inheritdoc cref="MeshProtocol.Mismatch" path="/param"/>
    /// <returns>Why the caller must be refused. Null: it speaks this protocol.</returns>
    public static string? MismatchOf(HttpContext context, string peer, string self)
    {
        // An error clears the headers, and a forwarder copies those of the next hop.
        context.Response.OnStarting(() =>
        {
            context.Response.Headers[MeshProtocol.Header] = MeshProtocol.Text;
            return Task.CompletedTask;
        });
        if (MeshProtocol.Mismatch(MeshProtocol.Parse(context.Request.Headers[MeshProtocol.Header]), peer, self) is not { } mismatch)
            return null;
        var logs = context.RequestServices.GetRequiredService<ILoggerFactory>();
        var logged = Logged.GetOrCreateValue(logs);
        lock (logged)
            if (logged.Count < MaxLogged && logged.Add(mismatch))
                LogRefused(logs.CreateLogger(typeof(ProtocolCheck)), mismatch);
        return mismatch;
    }

    /// <summary>With 503, a machine keeps its pairing, answers alone and asks again. Any 4xx would tell it that the mesh has put it out.</summary>
    /// <returns>Null: the caller speaks this protocol.</returns>
    public static IResult? RefusePeer(HttpContext context, string peer, string self) => MismatchOf(context, peer, self) is { } mismatch
        ? Results.Problem(mismatch, statusCode: StatusCodes.Status503ServiceUnavailable, extensions: [new("code", MeshProtocol.Code)])
        : null;

    [LoggerMessage(LogLevel.Warning, "{Mismatch}")]
    private static partial void LogRefused(ILogger logger, string mismatch);
}
