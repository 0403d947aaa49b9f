using Mesh.Contracts.Requests;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Units;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Options;

namespace Mesh.Swarm.Dapr.Routing;

/// <summary><c>GET /mesh/learning/swarm</c>. It only reads, so it starts no swarm.</summary>
public static class SwarmEndpoints
{
    private const int MostShown = 64;

    public static RouteHandlerBuilder MapSwarm(this IEndpointRouteBuilder app) => app.MapGet("/mesh/learning/swarm", StatusAsync);

    private static async Task<JsonHttpResult<SwarmStatus>> StatusAsync(HttpContext context, ISwarmUnits units, IOptions<SwarmOptions> options, TimeProvider time)
    {
        using var deadline = new CancellationTokenSource(options.Value.CallDeadline, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, context.RequestAborted);
        try
        {
            return TypedResults.Json(await ReadAsync(units, options.Value, either.Token), SwarmStatusJson.Default.SwarmStatus);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException && !context.RequestAborted.IsCancellationRequested)
        {
            var reason = deadline.IsCancellationRequested ? $"It took more than {options.Value.CallDeadline.TotalSeconds:0.###} s." : fault.Message;
            throw new ApiException(ErrorKind.Unavailable, $"The swarm does not answer. {reason}", code: "state_unavailable")
            {
                RetryAfter = TimeSpan.FromSeconds(5),
            };
        }
    }

    private static async Task<SwarmStatus> ReadAsync(ISwarmUnits units, SwarmOptions options, CancellationToken cancellationToken)
    {
        var census = await units.Broker.CountAsync(cancellationToken);
        var living = await units.Broker.SampleAsync(new(MostShown, 0), cancellationToken);
        var profiles = await Task.WhenAll(living.Select(agent => units.Agent(agent.Place).DescribeAsync(agent, cancellationToken)));
        var shards = await Task.WhenAll(Enumerable.Range(0, options.Shards).Select(shard => units.Shard(shard).CountAsync(cancellationToken)));
        var agents = profiles.OfType<AgentProfile>().Select(p => new LivingAgent(p.Agent.Number, p.Generation, Math.Round(p.Fitness, 3), p.Interactions));
        return new(
            census.Living, census.Unborn.Count, census.Generation, census.Divisions, census.Displaced, census.Disused, [.. agents.OrderBy(agent => agent.Number)],
            shards.Sum() / Math.Min(options.Copies, options.Shards), shards);
    }
}
