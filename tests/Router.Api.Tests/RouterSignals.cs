using Mesh.Pools.Experts;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests;

/// <summary>
/// Raises <see cref="Signals"/> after each change of a router's table of replicas, and after each request but a GET, with which conditions ask.
/// Its queues, waits and background loops raise it through the clock.
/// </summary>
internal sealed class RouterSignals : IStartupFilter
{
    /// <summary>It holds nothing but the next snapshot's task, so it goes with the directory.</summary>
    public static async Task FollowAsync(ExpertDirectory directory)
    {
        for (var next = directory.Now.Replaced; ; Signals.Raise())
        {
            await next.ConfigureAwait(false);
            next = directory.Now.Replaced;
        }
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        _ = FollowAsync(app.ApplicationServices.GetRequiredService<ExpertDirectory>());
        next(app.Use(WatchAsync));
    };

    private static Task WatchAsync(HttpContext context, RequestDelegate next)
    {
        if (!HttpMethods.IsGet(context.Request.Method))
            context.Response.OnCompleted(() => Task.Run(Signals.Raise));
        return next(context);
    }
}
