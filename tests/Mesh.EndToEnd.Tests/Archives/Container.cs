using Mesh.Platform.Processes;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>A system of <c>tests/systems</c> without .NET and without a network. It has the archives in /release and a model in /model.gguf.</summary>
internal sealed class Container : IAsyncDisposable
{
    /// <summary>The option that lets it reach a test's servers on loopback.</summary>
    public const string HostNetwork = "--network=host";

    private static readonly string[] Podman = ["podman", "--log-level=error", "--runtime=runc"];

    private readonly string _name = $"mesh-test-{Guid.NewGuid():N}";

    /// <param name="options">More for <c>podman run</c>.</param>
    /// <param name="emulator">Runs the first process, if that is for another processor.</param>
    public static async Task<Container> StartAsync(string system, string[] options, params string[] emulator)
    {
        var (root, container) = (await RootAsync(system), new Container());
        string[] network = options.Contains(HostNetwork) ? [] : ["--network=none"];
        await Commands.RunAsync(
        [
            .. Podman, "run", "--detach", "--rm", "--init", "--name", container._name, .. network, "--ulimit=nofile=4096:4096", "--ulimit=nproc=1000:1000", .. options,
            "-v", $"{Archive.Folder}:/release:ro", "-v", $"{JoinedProcess.Model}:/model.gguf:ro", "--rootfs", $"{root}:O", .. emulator, "/bin/sleep", "3600",
        ]).SucceedsAsync();
        return container;
    }

    public static Task<string> RootAsync(string system)
    {
        Commands.SkipWithout("podman", "runc", "catatonit", "mmdebstrap");
        Skip.IfNot(Environment.IsPrivilegedProcess, "Containers are tested as root on Linux.");
        return Commands.RunAsync(Path.Combine(Checkout.Root, "tests", "systems"), system).SucceedsAsync();
    }

    /// <summary>As the user ann, who has no rights.</summary>
    public Task<ChildResult> RunAsync(string script) =>
        Commands.RunAsync([.. Podman, "exec", "--user=ann", "--workdir=/home/ann", "--env=HOME=/home/ann", _name, "/bin/bash", "-c", $"PATH=~/.local/bin:$PATH; {script}"]);

    public Task<string> AsRootAsync(params string[] command) => Commands.RunAsync([.. Podman, "exec", _name, .. command]).SucceedsAsync();

    public async ValueTask DisposeAsync() => await Commands.RunAsync([.. Podman, "rm", "--force", "--time=0", _name]);
}
