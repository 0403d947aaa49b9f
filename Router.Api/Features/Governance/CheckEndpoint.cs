using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Features.Governance.Checks;
using Mesh.Features.Governance.Routing;
using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Platform.Keys;
using Router.Api.Http.Security;
using Router.Api.Http.Sending;

namespace Router.Api.Features.Governance;

/// <summary>See <see cref="CheckRequest.Path"/>. It needs no API key, because governance signs the request.</summary>
internal static class CheckEndpoint
{
    /// <summary>Whoever finds an old request cannot ask with it.</summary>
    private const long MaxAgeSeconds = 300;

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    public static void MapChecks(this IEndpointRouteBuilder app)
    {
        app.MapPost($"/{CheckRequest.Path}", AnswerAsync).ExcludeFromDescription();
        app.MapPost($"/{NamedThing.Path}", FindMissingAsync).ExcludeFromDescription();
    }

    private static async Task<string> FindMissingAsync(HttpContext context, IMeshNode node, TimeProvider time)
    {
        var asked = Verify(await ForwardingEndpoints.ReadNoteAsync(context), node.Configuration, time.GetUtcNow().ToUnixTimeSeconds());
        return await ActivatorUtilities.CreateInstance<NameCheck>(context.RequestServices)
            .FindMissingAsync(asked.Operation, node.Configuration!, context.RequestAborted);
    }

    private static async Task AnswerAsync(
        HttpContext context, ChangeCheck checks, PoolGovernance governance, IMeshNode node, NodeSleep sleep, TimeProvider time)
    {
        var asked = Verify(await ForwardingEndpoints.ReadNoteAsync(context), node.Configuration, time.GetUtcNow().ToUnixTimeSeconds());
        context.User = new(MeshIdentity.OfService(LocalTokens.Governance));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        var progress = "The checks are about to start.";
        var running = RunAsync();
        context.Response.ContentType = EventStream.LinesType;
        try
        {
            while (await Task.WhenAny(running, Task.Delay(ReportInterval, time, CancellationToken.None)) != running)
                await WriteAsync(CheckReport.Without(CheckStatus.Running, progress));
            await WriteAsync(await running);
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task<CheckReport> RunAsync()
        {
            sleep.Hold();
            try
            {
                return governance.Decisions.Configuration is not { } now || now.Version < asked.Version
                    ? Unavailable($"The router does not run version {asked.Version} yet.")
                    : await checks.RunAsync(Change.Of(asked.Operation, now), text => progress = text, stop.Token);
            }
            catch (Exception fault) when (fault is ApiException or ActRefusedException)
            {
                return Unavailable(fault.Message);
            }
            finally
            {
                sleep.Release();
            }
        }

        async Task WriteAsync(CheckReport report) =>
            await context.Response.WriteAsync(JsonSerializer.Serialize(report, CheckJson.Default.CheckReport) + "\n", context.RequestAborted);
    }

    private static CheckReport Unavailable(string why) => CheckReport.Without(CheckStatus.Unavailable, $"It could not be checked. {why}");

    private static CheckRequest Verify(string note, MeshConfiguration? configuration, long now)
    {
        try
        {
            var signed = SignedAct.Parse<CheckRequest>(note);
            if (configuration is null || signed.Of(configuration).SignedByNode(signed.Act.Governance, NodeKind.Governance, configuration) is null)
                throw new HttpException(StatusCodes.Status403Forbidden, "Only this mesh's governance may start checks.", ActCode.WrongSignature);
            return Math.Abs(now - signed.Act.Created) <= MaxAgeSeconds ? signed.Act
                : throw ApiErrors.Invalid(null, $"The request's time is more than {MaxAgeSeconds} s off.");
        }
        catch (ActRefusedException refused)
        {
            throw ApiErrors.Invalid(null, refused.Message);
        }
    }
}
