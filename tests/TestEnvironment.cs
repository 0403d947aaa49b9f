using System.Runtime.CompilerServices;

/// <summary>Every test project compiles this file. It keeps the settings of whoever runs the tests away from them, and from the programs that they start.</summary>
internal static class TestEnvironment
{
    /// <summary>Some tests start their own assembly as a program, with settings that must stay.</summary>
    private const string Done = "MESH_TEST_ENVIRONMENT";

    private static readonly string[] Removed =
    [
        "Mesh__", "Mesh:", "MESH_URL", "MESH_API_KEY", "MESH_KEYS", "HF_", "HUGGING", "DAPR", "APP_API_TOKEN", "ASPNETCORE_", "ASPIRE_",
        "DOTNET_ENVIRONMENT", "Logging__", "OTEL_", "NO_COLOR",
    ];

    [ModuleInitializer]
    internal static void Isolate()
    {
        if (Environment.GetEnvironmentVariable(Done) is not null)
            return;
        foreach (string name in Environment.GetEnvironmentVariables().Keys)
            if (Removed.Any(start => name.StartsWith(start, StringComparison.OrdinalIgnoreCase)))
                Environment.SetEnvironmentVariable(name, null);
        // Without this, the user's token and cached models would be found in the home folder.
        Environment.SetEnvironmentVariable("HF_HOME", Path.Combine(Path.GetTempPath(), $"mesh-tests-hub-{Guid.NewGuid():N}"));
        // Tests expect the CPU's numbers. Those for GPUs name their device, or MESH_TEST_GPU does. Metal cannot be hidden.
        if (Environment.GetEnvironmentVariable("MESH_TEST_GPU") is not null || OperatingSystem.IsMacOS())
            Environment.SetEnvironmentVariable("Mesh__Gpu", "off");
        else
            foreach (var name in (string[])["CUDA_VISIBLE_DEVICES", "GGML_VK_VISIBLE_DEVICES"])
                Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name) ?? "");
        // AppHost finds Dapr on the PATH.
        var programs = Path.Combine(Path.GetDirectoryName(OwnFile())!, "..", "artifacts", "test-data", "bin");
        Environment.SetEnvironmentVariable("PATH", Path.GetFullPath(programs) + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH"));
        // No test announces a mesh on the real network, or pairs with one there.
        Environment.SetEnvironmentVariable("MESH_LAN_INTERFACE", "lo");
        // A proxy stays, for the tests that fetch packages.
        var direct = Environment.GetEnvironmentVariable("no_proxy") ?? Environment.GetEnvironmentVariable("NO_PROXY");
        Environment.SetEnvironmentVariable("no_proxy", $"localhost,127.0.0.1,{direct}".TrimEnd(','));
        Environment.SetEnvironmentVariable(Done, "own");
    }

    private static string OwnFile([CallerFilePath] string path = "") => path;
}
