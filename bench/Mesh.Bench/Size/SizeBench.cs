using System.Diagnostics;
using Mesh.Bench.Hosting;
using Mesh.Bench.Running;

namespace Mesh.Bench.Size;

/// <summary>One mesh grows through the sizes of its phases.</summary>
internal static class SizeBench
{
    public const string Help = """
        Starts a governed mesh with two gateways on loopback. Other processes play machines with the code of 'mesh join' and experts that answer instantly.
        The mesh grows to 6 machines, to each threshold of a phase (280, 1000 and 5000 experts), and to the number asked for. At each size it checks that
        the phase is refused one expert earlier and then entered by a vote, that every expert votes, that at most 8 read a prompt, and that no request fails
        while a third of the machines lose their connections and come back. It ends with 1 if a check fails.
        Times are those of a client, so they include gateways and players. They are taken with K = 4 and the evidence gate at every size.
          --machines N  6 to 5000, default 280
          --replicas N  so many machines have the same model; 1 to 16, default 1
          --untrusted   invite the machines without --own
          --checks      measure nothing
        Targets: times grow by at most half from 6 machines, a join costs as much as at 10, and up to 1000 idle machines cost 5 % of a core.
        """;

    private const int Smallest = 6;

    private sealed record Options(int Machines = 280, int Replicas = 1, bool IsOwn = true, bool Measures = true);

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (options, results) = (Parse(arguments), new Results("machines"));
        Progress.Say("starting the mesh");
        await using var mesh = await OpenMesh.StartAsync();
        await using var crowd = new Crowd(mesh, options.Replicas, options.IsOwn);
        try
        {
            await GrowAsync(mesh, crowd, options, results);
        }
        catch (Exception fault)
        {
            results.Check("the run comes to its end", false, fault.Message);
            Console.Error.WriteLine(fault);
        }
        return results.Print();
    }

    private static async Task GrowAsync(OpenMesh mesh, Crowd crowd, Options options, Results results)
    {
        var (checks, figures) = (new SizeChecks(mesh, crowd, results), options.Measures ? new SizeFigures(mesh, crowd, results) : null);
        await checks.UseRealThresholdsAsync();
        var thresholds = SizeChecks.Thresholds.Select(experts => experts * options.Replicas).ToList();
        foreach (var size in thresholds.Append(Smallest).Append(options.Machines).Where(size => size <= options.Machines).Distinct().Order())
        {
            results.Section = $"{size}";
            var phase = thresholds.IndexOf(size) + 1;
            var below = phase > 0 ? size - options.Replicas : size;
            if (figures is not null && crowd.Machines > 0 && below - SizeFigures.Joins >= crowd.Machines)
            {
                await JoinAsync(below - SizeFigures.Joins);
                await figures.JoinsAsync();
            }
            await JoinAsync(below);
            if (phase > 0)
            {
                await checks.PhaseIsRefusedAsync(phase);
                await JoinAsync(size);
                await checks.PhaseIsEnteredAsync(phase);
            }
            await checks.EveryExpertVotesAsync();
            if (figures is not null)
            {
                await figures.RequestsAsync();
                await figures.IdleAsync();
            }
            await checks.ThirdLeavesAsync();
            if (figures is not null && size == Smallest && options.Machines >= Smallest + SizeFigures.Joins)
            {
                results.Section = $"{Smallest + SizeFigures.Joins}";
                await figures.JoinsAsync();
            }
        }

        async Task JoinAsync(int machines)
        {
            var (count, clock) = (machines - crowd.Machines, Stopwatch.StartNew());
            await crowd.GrowAsync(machines);
            await mesh.ReadyAsync(machines);
            if (count >= 100)
                results.Add($"seconds for {count} machines to join", clock.Elapsed.TotalSeconds);
        }
    }

    private static Options Parse(string[] arguments)
    {
        var options = new Options();
        for (var i = 0; i < arguments.Length; i++)
            options = arguments[i] switch
            {
                "--machines" or "--replicas" when i + 1 == arguments.Length => throw new BenchException($"{arguments[i]} needs a number."),
                "--machines" => options with { Machines = arguments.Number(++i, "--machines", Smallest, 5000, 0) },
                "--replicas" => options with { Replicas = arguments.Number(++i, "--replicas", 1, 16, 0) },
                "--untrusted" => options with { IsOwn = false },
                "--checks" => options with { Measures = false },
                var other => throw new BenchException($"'{other}' is not an option. Use --machines, --replicas, --untrusted or --checks."),
            };
        return options;
    }
}
