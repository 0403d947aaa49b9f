using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>The program of a mesh's router with its settings, as the node and learning member "lab".</summary>
internal static class SecondRouter
{
    public static ChildProcess Start(MeshFixture mesh, Uri address)
    {
        Assert.True(mesh.App.ResourceNotifications.TryGetCurrentState("router", out var first));
        var settings = first.Snapshot.EnvironmentVariables.Where(v => v is { IsFromSpec: true, Value: not null }).ToDictionary(v => v.Name, v => v.Value!);
        (settings["ASPNETCORE_URLS"], settings["Mesh__GrpcPort"], settings["Mesh__Instance"], settings["Mesh__Learning__Member"]) =
            ($"{address}", $"{MeshFixture.FreePort()}", "lab", "lab");
        var own = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var folder = Path.Combine(Checkout.Root, "Router.Api");
        return new("dotnet", [Path.Combine(folder, "bin", own.Parent!.Name, own.Name, "Router.Api.dll")], folder, settings, comesBack: false);
    }
}
