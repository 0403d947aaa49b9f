using System.Diagnostics;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace AppHost.Tests.Containers;

/// <summary>Podman with a store of its own, in which the images of deploy/ were made.</summary>
public sealed class Podman : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string> _environment = [];

    /// <summary>Why no container can run here; null: one can.</summary>
    public static string? Missing { get; } =
        !OperatingSystem.IsLinux() || Environment.UserName != "root" ? "Containers are tested as root on Linux."
        : new[] { "podman", "runc", "docker-registry", "apt-get", "dpkg-deb" }.FirstOrDefault(p => !IsThere(p)) is { } program ? $"{program} is not installed."
        : DaprPrograms.Missing;

    /// <summary>For files that containers are given.</summary>
    public string Folder => _folder.Path;

    public static bool IsThere(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, program)));

    public async Task InitializeAsync()
    {
        if (Missing is not null)
            return;
        // Limits that also hold where this runs in a container itself.
        _environment["CONTAINERS_CONF"] = _folder.Write("containers.conf", $"""
            [containers]
            default_ulimits = ["nofile=1024:1024", "nproc=1000:1000"]
            [engine]
            runtime = "runc"
            [network]
            network_config_dir = "{Folder}/networks"
            """);
        _environment["CONTAINERS_STORAGE_CONF"] = _folder.Write("storage.conf", $"""
            [storage]
            driver = "overlay"
            graphroot = "{Folder}/images"
            runroot = "{Folder}/run"
            """);
        _environment["MESH_REGISTRY_PORT"] = $"{Ports.Free(1)[0]}";
        _environment["DAPR_BIN"] = DaprPrograms.Folder;
        await MakeImagesAsync();
    }

    public Task MakeImagesAsync(params string[] only) =>
        RunAsync(Path.Combine(Checkout.Root, "deploy", "local-images"), [new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name, .. only]);

    public async Task DisposeAsync()
    {
        // Podman mounts its store on itself, and may leave it so.
        if (Missing is null)
            await RunAsync("sh", "-c", "! mountpoint -q $0 || umount $0", Path.Combine(Folder, "images", "overlay"));
        _folder.Dispose();
    }

    /// <returns>What it wrote to standard output.</returns>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = Checkout.Root, RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in _environment)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(Limit);
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(limit.Token), process.StandardError.ReadToEndAsync(limit.Token));
        try
        {
            await process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
        }
        return process.ExitCode == 0 ? await output : throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {await output}{await errors}");
    }

    /// <summary>Its API for programs that speak to Docker's.</summary>
    public ChildProcess Serve()
    {
        _environment["DOCKER_HOST"] = $"unix://{Folder}/podman.sock";
        return new("podman", ["system", "service", "--time=0", _environment["DOCKER_HOST"]], Folder, _environment, comesBack: false);
    }
}

[CollectionDefinition(nameof(Podman))]
public sealed class PodmanCollection : ICollectionFixture<Podman>;
