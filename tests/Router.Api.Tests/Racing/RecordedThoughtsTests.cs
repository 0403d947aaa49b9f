using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using Mesh.Testing;
using Router.Api.Tests.Protocols.Thoughts;
using Xunit.Abstractions;

namespace Router.Api.Tests.Racing;

/// <summary>
/// Replays recorded thoughts of Qwen3 on competition problems through the router and its token loop, with a hundredth of their tokens.
/// The replicas write by a virtual clock, so the figures do not depend on the machine.
/// </summary>
[Trait("Suite", "Full")]
public sealed class RecordedThoughtsTests(ThinkingModel model, ITestOutputHelper output) : ThinkersTest(model)
{
    private const int Draws = 50, Shrink = 100;

    private static readonly int[] Opening = Thinker.TokensOf("<think>"), Closing = Thinker.TokensOf("</think>");

    /// <param name="right">Percent, for the first of four in the recordings themselves. Null: the race need only gain two points.</param>
    /// <param name="speeds">Of the replicas. The answer without a race comes from the first.</param>
    [SkippableTheory]
    [InlineData("Qwen3-1.7B", 41.6, 0.8, 1.0, 1.0, 1.0, 1.0), InlineData("Qwen3-8B", 64.9, 0.8, 1.0, 1.0, 1.0, 1.0)]
    [InlineData("Qwen3-1.7B", null, 0.9, 1.0, 0.9, 0.7, 0.5), InlineData("Qwen3-8B", null, 0.9, 1.0, 0.9, 0.7, 0.5)]
    public async Task The_first_of_four_thoughts_is_more_often_right_and_comes_sooner(string name, double? right, double wait, params double[] speeds)
    {
        var (problems, random, word) = (Load().Where(one => one.Model == name).ToList(), new Random(1), Thinker.TokensOf(" so")[0]);
        await StartAsync();
        var (alone, raced, waitedAlone, waited, written, computed) = (0.0, 0, 0.0, 0.0, 0.0, 0.0);
        foreach (var problem in problems.SelectMany(one => Enumerable.Repeat(one, Draws)))
        {
            random.Shuffle(problem.Samples);
            var clock = new VirtualClock(Thinkers.Length);
            foreach (var (thinker, sample, speed) in Thinkers.Zip(problem.Samples, speeds))
            {
                var length = (sample[0] + Shrink / 2) / Shrink;
                thinker.Script = [.. Opening, .. Enumerable.Repeat(word, length), .. Closing, .. Thinker.TokensOf($"{sample[1]}")];
                thinker.Before = (n, stop) => n < Opening.Length ? Task.CompletedTask
                    : n - Opening.Length < length ? clock.WaitAsync((n - Opening.Length + 1) / speed, isLast: n - Opening.Length + 1 == length, stop)
                    : Task.CompletedTask;
            }
            var answer = await AskAsync();
            raced += At(answer, "choices.0.message.content") == "0" ? 1 : 0;
            alone += problem.Samples.Average(sample => sample[1] == 0 ? 1 : 0);
            var usual = problem.Samples.Average(sample => sample[0]) / Shrink;
            (waited, computed, waitedAlone, written) = (waited + clock.Now, computed + clock.Tokens, waitedAlone + usual / speeds[0], written + usual);
        }
        var (count, ratio) = (problems.Count * Draws / 100.0, waited / waitedAlone);
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name} at {string.Join('/', speeds)}: one {alone / count:0.0} %, race {raced / count:0.0} %, wait {ratio:0.00}, computed {computed / written:0.0}"));
        Assert.InRange(raced / count, right - 1 ?? alone / count + 2, right + 1 ?? 100);
        Assert.InRange(ratio, 0, wait);
    }

    private static List<Problem> Load()
    {
        var path = TestData.Need("cases/recorded-thoughts.jsonl.gz");
        using var text = new StreamReader(new GZipStream(File.OpenRead(path), CompressionMode.Decompress));
        return [.. text.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonSerializer.Deserialize<Problem>(line, JsonSerializerOptions.Web)!)];
    }

    /// <param name="Samples">Each has its tokens and its result. Result 0 is right.</param>
    private sealed record Problem(string Model, int[][] Samples);

    /// <summary>Gives out the earliest token whenever all replicas wait for one. It stops with the end of a thought, which takes the router no virtual time.</summary>
    private sealed class VirtualClock(int replicas)
    {
        private readonly PriorityQueue<(TaskCompletionSource Due, bool IsLast), double> _waiting = new();
        private bool _hasStopped;

        public double Now { get; private set; }

        public int Tokens { get; private set; }

        public Task WaitAsync(double at, bool isLast, CancellationToken cancellationToken)
        {
            var due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            lock (_waiting)
            {
                _waiting.Enqueue((due, isLast), at);
                if (!_hasStopped && _waiting.Count == replicas && _waiting.TryDequeue(out var next, out var now))
                {
                    (Now, Tokens, _hasStopped) = (now, Tokens + 1, next.IsLast);
                    next.Due.SetResult();
                }
            }
            return due.Task.WaitAsync(cancellationToken);
        }
    }
}
