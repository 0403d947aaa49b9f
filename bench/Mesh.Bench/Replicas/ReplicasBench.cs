using Mesh.Bench.Hosting;
using Mesh.Bench.Running;

namespace Mesh.Bench.Replicas;

/// <summary>What a second machine with the same model gains.</summary>
internal static class ReplicasBench
{
    public const string Help = """
        Starts a governed mesh on loopback and two 'mesh join' processes with MESH_BENCH_MODEL, each with one thread on a core of its own. Linux only.
        On a computer with two cores the mesh itself runs on those cores too. Speculative decoding is off.
          speed    tokens per second of 8 clients, with one machine and with two. Target: 1.8 times.
          cache    8 conversations at a time, of 4 turns each. Target: nine of ten later turns find their prompt cache.
          kill     the machine that computes a stream gets SIGKILL. Target: a pause of the time to read the text again, and 200 ms. The text must not change.
          unequal  two scripted machines that take 10 and 50 ms for a step. Target: 0.95 of their sum, and every lone request on the fast one.
        rounds: 1 to 50, default 3. part: default all.
        """;

    public const int Clients = 8;

    /// <summary>The <c>mesh</c> object of a request that takes one step for each token.</summary>
    public static readonly object Plain = new { speculation = 0 };

    private static readonly string[] Parts = ["speed", "cache", "kill", "unequal"];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (rounds, parts) = (arguments.Number(0, "rounds", 1, 50, 3), arguments.Length > 1 ? arguments[1..] : Parts);
        if (parts.Except(Parts).FirstOrDefault() is { } unknown)
            throw new BenchException($"'{unknown}' is not a part. Use {string.Join(", ", Parts)}.");
        var results = new Results("part");
        if (parts.Where(part => part != "unequal").ToArray() is { Length: > 0 } real)
            await RunRealAsync(real, results, rounds);
        if (parts.Contains("unequal"))
        {
            Progress.Say("starting a mesh for scripted machines");
            results.Section = "unequal";
            await using var mesh = await OpenMesh.StartAsync();
            await UnequalReplicas.RunAsync(mesh, results, rounds);
        }
        return results.Print();
    }

    private static async Task RunRealAsync(string[] parts, Results results, int rounds)
    {
        if (!OperatingSystem.IsLinux() || Environment.ProcessorCount < 2)
            throw new BenchException("Pinning machines needs Linux and two cores. The part 'unequal' runs anywhere.");
        Progress.Say($"starting a mesh for {Path.GetFileName(Models.Larger)} on two runs of {Models.Tool}");
        await using var mesh = await OpenMesh.StartAsync();
        await using var replicas = new RealReplicas(mesh, results, rounds);
        await replicas.JoinAsync();
        foreach (var part in parts)
        {
            results.Section = part;
            await (part switch { "speed" => replicas.SpeedAsync(), "cache" => replicas.CacheAsync(), _ => replicas.KillAsync() });
        }
    }
}
