using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Learning.Swarms;

/// <summary><c>GET /mesh/learning/swarm</c>. All numbers are 0 before the swarm's first lesson.</summary>
/// <param name="Living">Agents that can be asked.</param>
/// <param name="Unborn">Births that were cut off or are under way. The next lesson finishes them.</param>
/// <param name="Generation">The highest so far; founders are 0.</param>
/// <param name="Divisions">So far; each has one child.</param>
/// <param name="Displaced">Agents that died to make room for a child.</param>
/// <param name="Disused">Agents that died of disuse.</param>
/// <param name="Agents">The oldest first; a sample if more than 64 live.</param>
/// <param name="Memories">The copies in all shards, divided by the copies of one memory.</param>
/// <param name="Shards">The copies in each shard.</param>
public sealed record SwarmStatus(
    int Living, int Unborn, int Generation, long Divisions, long Displaced, long Disused, IReadOnlyList<LivingAgent> Agents, int Memories, IReadOnlyList<int> Shards);

/// <param name="Number">Counts the births from 1.</param>
/// <param name="Fitness">Its mean reward for a lesson, -1.75 to 1.25.</param>
/// <param name="Lessons">Learned since its birth.</param>
public sealed record LivingAgent(long Number, int Generation, double Fitness, long Lessons);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(SwarmStatus))]
public sealed partial class SwarmStatusJson : JsonSerializerContext;
