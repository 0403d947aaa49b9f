using Mesh.Door;
using Mesh.Platform.Paths;
using Mesh.Testing;

namespace Router.Api.Tests.Doors;

public sealed class DoorPortsTests
{
    private const int Last = 7000, Crashed = 7001, Local = 7002;

    [Theory]
    [InlineData(null, false, 8080)]
    [InlineData(null, true, Last)]
    [InlineData("9000", true, 9000)]
    [InlineData("7001", false, Last)]
    [InlineData("7002", true, Last)]
    [InlineData("none", false, Last)]
    public void A_door_leaves_the_ports_of_meshes_on_its_computer_alone(string? given, bool isMeshHere, int first)
    {
        using var data = new TemporaryFolder();
        var folder = Directory.CreateDirectory(Path.Combine(data.Path, "joined")).FullName;
        RouterAddress.Write(data.Path, $"http://127.0.0.1:{Crashed}");
        DoorAddress.Publish(folder, $"http://127.0.0.1:{Last}")!.Dispose();
        Assert.Equal(first, DoorPorts.Of(given, folder, new(MayAsk: true, isMeshHere ? [Local] : [])).Choices.First());
    }
}
