using Xunit.Abstractions;

namespace Mesh.Ensemble.Tests.Replay;

/// <summary>A gain is the speed with drafts as a multiple of the speed of a stream without any, in simulated time.</summary>
public sealed class ReplayTests(ITestOutputHelper output)
{
    /// <summary>Later calls of some coding sessions repeat themselves, which flatters drafts.</summary>
    private const int FirstCalls = 12;

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("own", "airline", 1, 1.33), InlineData("own", "airline", 3, 1.15), InlineData("own", "airline", 8, 0.98)]
    [InlineData("own", "coding", 1, 1.95), InlineData("own", "coding", 3, 1.4), InlineData("own", "coding", 8, 0.98)]
    [InlineData("ggml", "airline", 1, 1.06), InlineData("ggml", "airline", 3, 1.05), InlineData("ggml", "airline", 8, 0.98)]
    [InlineData("ggml", "coding", 1, 1.3), InlineData("ggml", "coding", 3, 1.2), InlineData("ggml", "coding", 8, 0.98)]
    public void Drafts_speed_up_the_first_calls_of_agents(string kernels, string set, int users, double least) =>
        Assert.InRange(Gain(kernels, [.. RecordedSessions.KeptBack(set).SelectMany(calls => calls.Take(FirstCalls))], users), least, 17);

    [SkippableTheory, Trait("Suite", "Full")]
    [InlineData("own", "airline", 1.37), InlineData("own", "coding", 2.45), InlineData("ggml", "airline", 1.07), InlineData("ggml", "coding", 1.52)]
    public void Drafts_speed_up_whole_sessions(string kernels, string set, double least) =>
        Assert.InRange(Gain(kernels, [.. RecordedSessions.KeptBack(set).SelectMany(calls => calls)], users: 1), least, 17);

    /// <summary>Among 40 tokens there is nearly always a match, and it says nothing.</summary>
    [Theory]
    [InlineData("own", 40, 1), InlineData("own", 40, 3), InlineData("own", 1000, 1), InlineData("own", 100_000, 1)]
    [InlineData("ggml", 40, 1), InlineData("ggml", 40, 3), InlineData("ggml", 1000, 1)]
    public void Random_tokens_lose_at_most_two_percent(string kernels, int different, int users)
    {
        const int Prompt = 40, Answer = 48;
        var random = new Random(1);
        RecordedCall[] calls = [.. Enumerable.Range(0, 30).Select(_ =>
            new RecordedCall([.. Enumerable.Range(0, Prompt + Answer).Select(_ => random.Next(different)), RecordedSessions.End], Prompt))];
        Assert.InRange(Gain(kernels, calls, users), 0.98, 1.02);
    }

    private double Gain(string kernels, RecordedCall[] calls, int users)
    {
        var times = BatchTimes.Of(kernels);
        var gain = new ReplayedExpert(times).Replay(calls, users, new() { Speculation = 0 }) / new ReplayedExpert(times).Replay(calls, users, new());
        output.WriteLine($"gain {gain:0.000}");
        return gain;
    }
}
