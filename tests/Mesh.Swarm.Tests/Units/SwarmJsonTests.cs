using System.Text;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Tests.Units;

public sealed class SwarmJsonTests
{
    [Fact]
    public void The_format_is_pinned() => Assert.Equal("""{"version":1,"body":{"count":8,"seed":2}}""", Encoding.UTF8.GetString(SwarmJson.Write(new Sample(8, 2))));

    [Theory]
    [InlineData("""{"version":2,"body":{"learned":[],"born":[],"buried":[]}}""")]
    [InlineData("""{"version":1,"body":{"learned":null,"born":[],"buried":[]}}""")]
    [InlineData("""{"version":1,"body":{}}""")]
    [InlineData("""{"version":1}""")]
    [InlineData("[]")]
    [InlineData("")]
    public void Other_versions_and_broken_messages_are_refused(string json) => Assert.Throws<InvalidDataException>(() => SwarmJson.Read<Report>(Encoding.UTF8.GetBytes(json)));
}
