using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Joining.Dialling;
using Mesh.Joining.Lending;
using Mesh.Runner;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Mvc;

namespace Mesh.Joining.Replicas;

/// <summary>Tells gateways how this machine's experts are. A gateway's question for news waits here until there are some, so an idle machine costs it next to nothing.</summary>
internal static class ExpertNews
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1), LoadingPause = TimeSpan.FromMilliseconds(250), MaxWait = TimeSpan.FromMinutes(2);

    /// <summary>A clock that jumps by more has stood still while the machine slept.</summary>
    private static readonly TimeSpan MaxJump = TimeSpan.FromSeconds(1);

    /// <param name="onGateways">Gets the addresses of the gateways that the mesh has.</param>
    public static void MapExpertNews(this WebApplication app, Action<string[]> onGateways)
    {
        app.MapGet("/experts", (HttpContext context, [FromServices] JoinedExperts experts) =>
        {
            context.Features.Get<DialledConnection>()?.Expect(DialledConnection.Timeout);
            onGateways([.. context.Request.Query["gateway"].OfType<string>()]);
            return Results.Bytes(Json(Describe(experts, context)), "application/json");
        });
        app.MapGet("/news", WaitAsync);
        app.MapGet("/alive", () => Results.NoContent());
    }

    /// <param name="seen">See <see cref="MachineTunnel.TagOf"/>.</param>
    /// <param name="wait">Milliseconds until it answers without news.</param>
    /// <param name="timeout">Milliseconds after that in which the gateway asks again, if the line works.</param>
    /// <returns>A body if there are news.</returns>
    private static async Task<IResult> WaitAsync(
        string seen, int wait, int timeout, HttpContext context, [FromServices] JoinedExperts experts, [FromServices] ModelRunner host, [FromServices] TimeProvider time,
        [FromServices] MachineRest rest)
    {
        var (line, longest) = (context.Features.Get<DialledConnection>(), Bounded(wait));
        line?.Expect(longest + Bounded(timeout));
        var (started, unset, changed, told) = (time.GetTimestamp(), new MeshClock(TimeProvider.System), Changes(), Describe(experts, context));
        var isNew = MachineTunnel.TagOf(Json(told)) != seen;
        while (!isNew && !context.RequestAborted.IsCancellationRequested && longest - time.GetElapsedTime(started) is { TotalMilliseconds: >= 1 } left)
        {
            var pause = told.Any(e => e is { State: ExpertState.Loading or ExpertState.Draining, Rest: null }) ? LoadingPause : Pause;
            await Task.WhenAny([.. changed, Task.Delay(pause < left ? pause : left, time, context.RequestAborted)]);
            // The gateway may have given the line up meanwhile, and no head is valid until a new connection has set the clock.
            if (unset.Ahead.Duration() > MaxJump)
                line?.Abort();
            changed = Changes();
            isNew = !Describe(experts, context).SequenceEqual(told);
        }
        return isNew ? Results.Text("new") : Results.NoContent();

        Task[] Changes() => [host.Changed, rest.Changed];
    }

    private static IReadOnlyList<ExpertStatus> Describe(JoinedExperts experts, HttpContext context) =>
        context.Request.Query.ContainsKey("stages") ? experts.DescribeWithHost() : experts.Describe();

    private static TimeSpan Bounded(int milliseconds) => TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 0, MaxWait.TotalMilliseconds));

    private static byte[] Json(IReadOnlyList<ExpertStatus> experts) => JsonSerializer.SerializeToUtf8Bytes(experts, JsonSerializerOptions.Web);
}
