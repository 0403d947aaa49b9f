using Mesh.Platform.Network;

namespace AppHost.Starting;

/// <summary>Keeps a proxy of the environment out from between AppHost and all that it starts. Aspire's dashboard is not our program, so only its environment can tell it.</summary>
internal static class DirectLoopback
{
    private static readonly string[] Hosts = ["localhost", ".localhost", "127.0.0.1", "[::1]"];

    public static void Apply()
    {
        MeshProxy.Install();
        // .NET reads the lower-case name first and Go the upper-case one, so both get the whole list.
        string[] names = ["no_proxy", "NO_PROXY"];
        var given = names.SelectMany(name => (Environment.GetEnvironmentVariable(name) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        var direct = string.Join(',', given.Union(Hosts));
        foreach (var name in names)
            Environment.SetEnvironmentVariable(name, direct);
    }
}
