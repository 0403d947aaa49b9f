using Mesh.Bench.Hosting;
using Mesh.Bench.Running;

namespace Mesh.Bench.Replicas;

/// <summary>Two equal machines with a real model that the mesh's own workers do not have.</summary>
internal sealed class RealReplicas(OpenMesh mesh, Results results, int rounds) : IAsyncDisposable
{
    private const int Turns = 4, StreamTokens = 96, KillAfter = 32;
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(30);
    private readonly PinnedMachine[] _machines = [new("left", 0), new("right", 1)];

    /// <summary>The expert has the name of the machine that brought it first.</summary>
    private string Expert => _machines[0].Name;

    public async Task JoinAsync()
    {
        for (var i = 0; i < _machines.Length; i++)
        {
            _machines[i].Start(await mesh.InviteAsync(_machines[i].Name));
            await mesh.ReadyAsync(i + 1);
        }
    }

    /// <summary>In turns with the second machine offline and online, so that a drift of the computer's speed falls on both.</summary>
    public async Task SpeedAsync()
    {
        var (one, two) = (new List<double>(), new List<double>());
        await Client.ThroughputAsync(ReplicasBench.Clients, Round / 3, AskAsync);
        for (var round = 0; round < rounds; round++)
        {
            await MeasureAsync("offline", 1, one);
            await MeasureAsync("online", 2, two);
        }
        var alone = results.Add($"one machine, {ReplicasBench.Clients} clients, tokens/s", one.Median(), "0.0");
        Target.AtLeast("two machines against one", 1.8, results.Add($"two machines, {ReplicasBench.Clients} clients, tokens/s", two.Median(), "0.0") / alone);

        Task<Answer> AskAsync() => mesh.Client.CompleteAsync(Expert, Counting(10), 64, ReplicasBench.Plain);

        async Task MeasureAsync(string state, int machines, List<double> speeds)
        {
            using var changed = await mesh.Live.Router.PostAsync($"/mesh/experts/{_machines[1].Name}/{state}", null);
            changed.EnsureSuccessStatusCode();
            await mesh.ReadyAsync(machines);
            var before = _machines.Select(machine => machine.ProcessorTime).ToArray();
            speeds.Add(await Client.ThroughputAsync(ReplicasBench.Clients, Round, AskAsync));
            var seconds = _machines.Zip(before, (machine, then) => $"{(machine.ProcessorTime - then).TotalSeconds:0.0}");
            Progress.Say($"{machines} of 2 machines: {speeds[^1]:0.0} tokens/s; their CPU times were {string.Join(" and ", seconds)} s");
        }
    }

    /// <summary>A turn has found its cache if nine tenths of the previous turn's prompt were not read again. The template that all share is far less.</summary>
    public async Task CacheAsync()
    {
        var found = new List<bool>();
        for (var round = 0; round < rounds; round++)
            found.AddRange((await Task.WhenAll(Enumerable.Range(0, ReplicasBench.Clients).Select(_ => TalkAsync()))).SelectMany(turns => turns));
        var share = (double)found.Count(hit => hit) / found.Count;
        Target.AtLeast("later turns that find their cache", 0.9, results.Add($"share of {found.Count} later turns that find their cache", share, "0.00"));

        async Task<List<bool>> TalkAsync()
        {
            var (turns, hits, previous) = (new List<string>(), new List<bool>(), 0);
            for (var turn = 0; turn < Turns; turn++)
            {
                turns.Add(turn == 0 ? $"{Counting(20)} What are these numbers good for?" : "Tell me more about that.");
                var answer = await mesh.Client.ChatAsync(Expert, turns, 24);
                if (turn > 0)
                    hits.Add(answer.CachedTokens >= 0.9 * previous);
                previous = answer.PromptTokens;
                turns.Add(answer.Text);
            }
            return hits;
        }
    }

    public async Task KillAsync()
    {
        var (pauses, readings, same) = (new List<double>(), new List<double>(), 0);
        for (var round = 0; round < rounds; round++)
        {
            var (prompt, killing, victim) = (Counting(40), Task.CompletedTask, _machines[0]);
            var before = _machines.ToDictionary(machine => machine, machine => machine.ProcessorTime);
            var answer = await mesh.Client.CompleteAsync(Expert, prompt, StreamTokens, ReplicasBench.Plain, pieces =>
            {
                if (pieces == KillAfter)
                    killing = (victim = _machines.MaxBy(machine => machine.ProcessorTime - before[machine])!).KillAsync();
            });
            await killing;
            if (answer.Times.Count <= KillAfter)
                throw new BenchException($"The model ended its answer after {answer.Tokens} tokens, before the kill. Use one that goes on counting.");
            // Tokens may be on their way at the kill, so the longest pause counts.
            pauses.Add(answer.Times.Skip(KillAfter).Zip(answer.Times.Skip(KillAfter - 1), (next, last) => next - last).Max());
            // The same text after another first token, so that no cache has it.
            var cold = $"{round} {prompt}{answer.Text[..(answer.Text.Length * KillAfter / answer.Times.Count)]}";
            readings.Add((await mesh.Client.CompleteAsync(Expert, cold, 1, ReplicasBench.Plain)).Times[0]);
            same += (await mesh.Client.CompleteAsync(Expert, prompt, StreamTokens, ReplicasBench.Plain)).Text == answer.Text ? 1 : 0;
            Progress.Say($"{victim.Name} killed: a pause of {pauses[^1]:0} ms; reading takes {readings[^1]:0} ms");
            await mesh.ReadyAsync(1);
            victim.Start(null);
            await mesh.ReadyAsync(2);
        }
        results.Add("pause of the stream, ms, median", pauses.Median());
        results.Add("reading its text, ms, median", readings.Median());
        results.Check("the text is the same as without the kill", same == rounds, $"{same} of {rounds}");
        Target.AtMost("pause beyond reading the text again, ms, median", 200, pauses.Zip(readings, (pause, reading) => pause - reading).Median(), "0");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await machine.DisposeAsync();
    }

    /// <summary>A new prompt that any model continues for long, and so surely that rounding changes no token.</summary>
    private string Counting(int last) => $"{mesh.Client.NewPrompt()} {string.Join(", ", Enumerable.Range(1, last))},";
}
