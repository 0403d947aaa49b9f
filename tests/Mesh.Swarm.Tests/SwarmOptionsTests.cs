using System.Text.Json;

namespace Mesh.Swarm.Tests;

public sealed class SwarmOptionsTests
{
    [Fact]
    public void Options_that_a_router_of_an_earlier_release_sends_are_read() => Assert.Equal(
        new SwarmOptions { MaxLearners = 9, MaxMemories = 5 }, JsonSerializer.Deserialize<SwarmOptions>("""{"mostAgents":9,"mostMemories":5}""", JsonSerializerOptions.Web));
}
