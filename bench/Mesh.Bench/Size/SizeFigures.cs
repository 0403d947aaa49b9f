using System.Diagnostics;
using Mesh.Bench.Governance.Approvals;
using Mesh.Bench.Hosting;
using Mesh.Bench.Running;

namespace Mesh.Bench.Size;

/// <summary>What a request, a join and doing nothing cost at one size, and how that compares with the first size.</summary>
internal sealed class SizeFigures(OpenMesh mesh, Crowd crowd, Results results)
{
    /// <summary>So many joins are measured together.</summary>
    public const int Joins = 4;

    private const int Tokens = 128, Requests = 100;

    /// <summary>The mesh's programs compile a method again after 30,000 calls. Without so many tokens first, later sizes would run better code.</summary>
    private const int FirstWarmUp = 300;

    /// <summary>The phases differ in their gates, so the requests name one.</summary>
    private static readonly object Mixing = new { k = 4, gate = "evidence", speculation = 0 };

    /// <summary>The slowest periodic work, the export of metrics, comes once in this time.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(1);

    /// <summary>For what follows a join or a request to end.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(10);

    private static readonly string[] Services = [.. LiveMesh.Nodes, "selfprompt", "dapr"];
    private readonly Dictionary<string, (int Machines, double Value)> _first = [];

    public async Task RequestsAsync()
    {
        await AskAsync(_first.Count == 0 ? FirstWarmUp : Requests / 2);
        using var router = mesh.Live.ProcessOf("router");
        var before = router.TotalProcessorTime;
        var answers = await AskAsync(Requests);
        router.Refresh();
        Compare("ms per token, median", answers.Select(answer => answer.MillisecondsPerToken).Median(), "0.000", 1.5);
        Compare("ms to the first token, median", answers.Select(answer => answer.Times[0]).Median(), "0.00", 1.5);
        Compare("the router's CPU time per token, ms", (router.TotalProcessorTime - before).TotalMilliseconds / answers.Sum(answer => answer.Tokens), "0.000", 1.5);
    }

    public async Task IdleAsync()
    {
        await Task.Delay(3 * Settling);
        // This process is AppHost too.
        var ids = Services.Select(IdOf).Append(Environment.ProcessId).Concat(crowd.ProcessIds);
        var uses = await ProcessUse.OverAsync(IdleTime, [.. ids.Select(id => (Func<Process>)(() => Process.GetProcessById(id)))]);
        var (own, players) = (uses[..(Services.Length + 1)], uses[(Services.Length + 1)..]);
        var idle = results.Add("idle mesh, % of a core", 100 * own.Sum(use => use.Cores), "0.0");
        foreach (var (name, use) in Services.Append("AppHost").Zip(own))
            results.Add($"of that, {name}", 100 * use.Cores, "0.0");
        results.Add("memory of the mesh, MB", own.Sum(use => use.Megabytes));
        results.Add("idle players, % of a core", 100 * players.Sum(use => use.Cores), "0.0");
        results.Add("memory of the players, MB", players.Sum(use => use.Megabytes));
        if (crowd.Machines <= 1000)
            Target.AtMost($"idle mesh of {crowd.Machines} machines, % of a core", 5, idle, "0.0");

        int IdOf(string service)
        {
            using var process = mesh.Live.ProcessOf(service);
            return process.Id;
        }
    }

    /// <summary>Has <see cref="Joins"/> machines join, one after the other. What the others send and receive anyway is measured before, and taken off.</summary>
    public async Task JoinsAsync()
    {
        await Task.Delay(Settling);
        var start = await CountAsync();
        await Task.Delay(2 * Settling);
        var entries = await mesh.People.LedgerSizeAsync();
        var before = await CountAsync();
        for (var join = 0; join < Joins; join++)
            await crowd.GrowAsync(crowd.Machines + 1);
        // Asking whether they are ready would itself send a list of all machines.
        await Task.Delay(Settling);
        var after = await CountAsync();
        var share = Stopwatch.GetElapsedTime(before.At, after.At) / Stopwatch.GetElapsedTime(start.At, before.At);
        var others = after.Machines.Where(m => before.Machines.ContainsKey(m.Key)).Sum(m => m.Value);
        var idle = before.Machines.Values.Sum() - start.Machines.Values.Sum();
        Compare("a join: bytes in the ledger", (double)await mesh.People.LedgerBytesAsync(entries) / Joins, "0", 1.1);
        Compare("a join: bytes to and from that machine", (double)(after.Machines.Values.Sum() - others) / Joins, "0", 1.1);
        results.Add("a join: bytes to and from each other machine, above idle", (others - before.Machines.Values.Sum() - share * idle) / Joins / before.Machines.Count);
        results.Add("a join: bytes on all of loopback, above idle", (after.Loopback - before.Loopback - share * (before.Loopback - start.Loopback)) / Joins);
        results.Add("idle: bytes per second and machine", idle / Stopwatch.GetElapsedTime(start.At, before.At).TotalSeconds / before.Machines.Count);
    }

    private async Task<(long At, Dictionary<string, long> Machines, double Loopback)> CountAsync()
    {
        const string Counter = "/sys/class/net/lo/statistics/rx_bytes";
        var machines = (await crowd.ReportAsync()).Machines.ToDictionary(m => m.Key, m => m.Value.Bytes);
        return (Stopwatch.GetTimestamp(), machines, File.Exists(Counter) ? double.Parse(await File.ReadAllTextAsync(Counter)) : double.NaN);
    }

    private async Task<List<Answer>> AskAsync(int requests)
    {
        var answers = new List<Answer>();
        while (answers.Count < requests)
            answers.Add(await mesh.Client.CompleteAsync("mesh", mesh.Client.NewPrompt(), Tokens, Mixing));
        return answers;
    }

    private void Compare(string what, double value, string format, double mostGrowth)
    {
        results.Add(what, value, format);
        if (!_first.TryAdd(what, (crowd.Machines, value)))
            Target.AtMost($"{what}, {crowd.Machines} machines against {_first[what].Machines}", mostGrowth, value / _first[what].Value);
    }
}
