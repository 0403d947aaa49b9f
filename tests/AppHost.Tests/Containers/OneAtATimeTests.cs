using Mesh.Testing;
using Mesh.Testing.Npm;

namespace AppHost.Tests.Containers;

/// <summary>deploy/azure/one-at-a-time.sh, with programs that write down when they start and stop.</summary>
[Trait("Suite", "Full")]
public sealed class OneAtATimeTests
{
    private const string Replicas = """
        script=$0
        program='trap "sleep 1; echo $0 stops >> log; exit" TERM; echo $0 starts >> log; while :; do sleep 0.1; done'
        replica() { mkdir -p $1; exec sh "$script" shared $1 sh -c "$program" $1; }
        lines() { until [ "$(cat log 2>/dev/null | wc -l)" -ge $1 ]; do sleep 0.1; done; }

        """;

    [SkippableFact]
    public async Task The_old_program_stops_before_the_new_one_starts_and_runs_again_if_the_new_replica_goes() => Assert.Equal(
        ["old starts", "old stops", "new starts", "new stops", "old starts", "old stops"],
        await RunAsync("""
            replica old & old=$!; lines 1
            replica new & new=$!; wait $old
            replica old & old=$!; lines 3   # the platform starts its container again
            kill $new; lines 5
            kill $old; wait; cat log; ls shared
            """));

    [SkippableFact]
    public async Task The_programs_exit_code_is_the_containers() =>
        Assert.Equal(["7"], await RunAsync("""mkdir own; sh "$script" shared own sh -c 'exit 7'; echo $?; ls shared"""));

    [SkippableFact]
    public async Task The_file_of_a_killed_replica_keeps_no_successor_out() => Assert.Equal(
        ["new starts", "new stops"], await RunAsync("mkdir shared; : > shared/1; replica new & lines 1; kill $!; wait; cat log; ls shared"));

    private static async Task<string[]> RunAsync(string steps)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "The script is for Linux containers.");
        using var folder = new TemporaryFolder();
        var (_, output) = await Programs.RunAsync("sh", ["-c", Replicas + steps, Path.Combine(Bicep.Folder, "one-at-a-time.sh")], folder.Path);
        return [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => !line.Contains("takes over"))];
    }
}
