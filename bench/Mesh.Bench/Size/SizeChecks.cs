using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Mesh.Bench.Hosting;
using Mesh.Bench.Running;
using Mesh.Ensemble;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;

namespace Mesh.Bench.Size;

/// <summary>What must hold at every size, however slow the computer is.</summary>
internal sealed class SizeChecks(OpenMesh mesh, Crowd crowd, Results results)
{
    public static readonly IReadOnlyList<int> Thresholds = new TierPolicy().PhaseThresholds;
    private const int Clients = 4, AnswersPerStage = 20, AnswerTokens = 32;
    private static readonly int MostReaders = Math.Max(2 * new EnsembleOptions().K, 8);
    private static readonly object Traced = new { trace = true };

    /// <summary>Experts that the phase in force needs.</summary>
    private int _needed;

    /// <summary>A development mesh begins with thresholds of a few experts.</summary>
    public async Task UseRealThresholdsAsync()
    {
        var configuration = JsonSerializer.Deserialize(await mesh.Live.Router.GetStringAsync("/governance/configuration"), GovernanceJson.Default.MeshConfiguration)!;
        if (await mesh.People.DecideAsync(new SetPolicy(configuration.Policy with { PhaseThresholds = Thresholds })) is (false, var outcome))
            throw new InvalidOperationException($"The vote on the thresholds of the phases ended as {outcome}");
    }

    public async Task PhaseIsRefusedAsync(int phase)
    {
        var (isMade, outcome) = await mesh.People.DecideAsync(new SetPhase(phase));
        results.Check($"phase {phase} is refused with {crowd.Experts} experts", !isMade && outcome.Contains($"needs {Thresholds[phase - 1]} experts"), outcome);
    }

    public async Task PhaseIsEnteredAsync(int phase)
    {
        var (isMade, outcome) = await mesh.People.DecideAsync(new SetPhase(phase));
        if (isMade)
        {
            _needed = Thresholds[phase - 1];
            await LiveMesh.EventuallyAsync(async () => (await PhaseAsync()).GetProperty("effective").ToString() == $"{phase}", $"the router is in phase {phase}");
        }
        results.Check($"phase {phase} is entered with {crowd.Experts} experts", isMade, outcome);
    }

    public async Task EveryExpertVotesAsync()
    {
        var same = mesh.Client.NewPrompt();
        await VoteAsync("the same prompt", () => same);
        await crowd.ReportAsync();
        var requests = await VoteAsync("different prompts", mesh.Client.NewPrompt);
        var readers = (await crowd.ReportAsync()).Readers.Values;
        results.Check($"at most {MostReaders} experts read a prompt", readers.Count >= requests && readers.Max() <= MostReaders,
            $"at most {readers.DefaultIfEmpty().Max()}, of {readers.Count} prompts");
    }

    /// <summary>The last third of the machines lose their connections in the middle of answers, and get them back.</summary>
    public async Task ThirdLeavesAsync()
    {
        var staying = crowd.Machines - crowd.Machines / 3;
        var (faults, ended) = (new ConcurrentQueue<string>(), 0);
        using var stop = new CancellationTokenSource();
        var clients = Task.WhenAll(Enumerable.Range(0, Clients).Select(_ => AskAsync()));
        try
        {
            await SomeAnswersAsync();
            await crowd.CutAsync(Enumerable.Range(staying, crowd.Machines - staying));
            await mesh.ReadyAsync(staying);
            await IsDegradedAsync($"while {crowd.Machines - staying} machines are away", crowd.ExpertsOf(staying));
            await SomeAnswersAsync();
            var clock = Stopwatch.StartNew();
            await crowd.CutAsync();
            await mesh.ReadyAsync(crowd.Machines);
            results.Add("seconds until all are back", clock.Elapsed.TotalSeconds, "0.0");
            await IsDegradedAsync("when they are back", crowd.Experts);
            await SomeAnswersAsync();
        }
        finally
        {
            await stop.CancelAsync();
            await clients;
            results.Check("no request fails meanwhile", faults.IsEmpty, $"{faults.Count} of {ended} failed. {faults.FirstOrDefault()}".TrimEnd());
        }

        async Task AskAsync()
        {
            for (; !stop.IsCancellationRequested; Interlocked.Increment(ref ended))
                try
                {
                    if (await mesh.Client.CompleteAsync("mesh", mesh.Client.NewPrompt(), AnswerTokens) is { Tokens: not AnswerTokens } answer)
                        faults.Enqueue($"An answer has {answer.Tokens} of {AnswerTokens} tokens.");
                }
                catch (Exception fault) when (fault is HttpRequestException or IOException or OperationCanceledException)
                {
                    faults.Enqueue(fault.Message);
                }
        }

        Task SomeAnswersAsync()
        {
            var enough = Volatile.Read(ref ended) + AnswersPerStage;
            return LiveMesh.EventuallyAsync(() => Task.FromResult(Volatile.Read(ref ended) >= enough), $"{AnswersPerStage} more requests have ended");
        }
    }

    /// <returns>How many requests it took.</returns>
    private async Task<int> VoteAsync(string kind, Func<string> prompt)
    {
        var (voters, requests, most) = (new HashSet<string>(), 0, 5 * crowd.Experts + 50);
        // Not greedy: a small ensemble gives a greedy prompt the same voters every time, to give it the same text.
        for (; voters.Count < crowd.Experts && requests < most; requests++)
            voters.UnionWith((await mesh.Client.CompleteAsync("mesh", prompt(), 4, Traced, temperature: 1)).Voters);
        results.Check($"every expert votes, with {kind}", voters.Count == crowd.Experts, $"{voters.Count} of {crowd.Experts} in {requests} requests");
        return requests;
    }

    /// <summary>The status and the trace of an answer must both say what follows from the number of experts.</summary>
    private async Task IsDegradedAsync(string when, int online)
    {
        if (_needed == 0)
            return;
        var (phase, answer, expected) = (await PhaseAsync(), await mesh.Client.CompleteAsync("mesh", mesh.Client.NewPrompt(), 4, Traced), online < _needed);
        results.Check($"{(expected ? "degraded" : "not degraded")} {when}", phase.GetProperty("degraded").GetBoolean() == expected && answer.IsDegraded == expected,
            $"status {phase}, trace {(answer.IsDegraded ? "degraded" : "not degraded")}");
    }

    private async Task<JsonElement> PhaseAsync() => JsonElement.Parse(await mesh.Live.Router.GetStringAsync("/mesh/status")).GetProperty("governance").GetProperty("phase");
}
