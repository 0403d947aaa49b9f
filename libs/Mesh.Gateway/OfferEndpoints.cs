using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;
using Microsoft.AspNetCore.Mvc;

namespace Mesh.Gateway;

/// <summary>Tells a machine which experts the mesh needs, sends it their files, and says what became of its models.</summary>
internal static class OfferEndpoints
{
    /// <summary>For a new configuration to arrive, and for files to be hashed. Together they stay below what a machine waits for an answer.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <param name="forMachine">Serves a machine of this mesh, and refuses everybody else.</param>
    public static void MapOffers(this IEndpointRouteBuilder gateway, Func<HttpContext, TimeSpan, Func<Machine, Task<IResult>>, Task<IResult>> forMachine)
    {
        gateway.MapGet("/offers", (HttpContext context, [FromServices] ExpertOffers offers) =>
            AskAsync<MeshNeeds>(context, _ => NeedsContract.Needs, (machine, needs) => Task.FromResult(Json(offers.List(needs, machine.Own)))));

        gateway.MapGet("/offers/{name}", (string name, HttpContext context, [FromServices] ExpertOffers offers, [FromServices] TimeProvider time) =>
            AskAsync<MeshNeeds>(context, _ => PathOf(name), async (machine, one) =>
            {
                if (offers.Describe(one, machine.Own) is not { } files)
                    return NotOffered(name);
                await ((Task)files).WaitAsync(Patience, time, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                // The hashing goes on, and the machine asks again.
                return !files.IsCompleted ? Results.Text("null", "application/json") : files.IsCompletedSuccessfully ? Json(await files) : NotOffered(name);
            }));

        gateway.MapGet("/offers/{name}/{file:int}", (string name, int file, HttpContext context, [FromServices] ExpertOffers offers, [FromServices] MachineDownloads downloads) =>
            AskAsync<MeshNeeds>(context, _ => PathOf(name), (machine, one) => offers.PathOf(one, machine.Own, file) is { } path
                ? downloads.SendAsync(context, machine, Results.File(path, enableRangeProcessing: true))
                : Task.FromResult(NotOffered(name)))).DisableRequestTimeout();

        gateway.MapGet("/standing", (HttpContext context, CancellationToken _) => AskAsync<ReplicaStanding[]>(
            context, machine => $"{NeedsContract.Standing}/{machine.Name}?{string.Join('&', machine.Experts.Select(id => $"expert={id}"))}",
            (_, standing) => Task.FromResult(Json(standing))));

        Task<IResult> AskAsync<T>(HttpContext context, Func<Machine, string?> pathOf, Func<Machine, T, Task<IResult>> answer) where T : class =>
            forMachine(context, Patience, async machine =>
                pathOf(machine) is not { } path ? Results.Problem("That is not the name of an expert.", statusCode: StatusCodes.Status404NotFound)
                : await context.RequestServices.GetRequiredService<RouterCalls>().AskAsync<T>(path, context.RequestAborted) is { } told ? await answer(machine, told)
                : Results.Problem("No router answers this gateway.", statusCode: StatusCodes.Status503ServiceUnavailable));
    }

    private static string? PathOf(string name) => ExpertId.TryParse(name, out var id) ? $"{NeedsContract.Needs}/{id}" : null;

    private static IResult Json<T>(T value) => Results.Json(value, JsonSerializerOptions.Web);

    private static IResult NotOffered(string name) => Results.Problem($"The mesh has no files of '{name}' for this machine.", statusCode: StatusCodes.Status404NotFound);
}
