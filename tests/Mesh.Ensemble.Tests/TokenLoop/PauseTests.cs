using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class PauseTests
{
    private static readonly GenerationRequest Request = new()
    {
        Prompt = new[] { 3, 4, 5 },
        EndTokens = new HashSet<int>(),
        MaxTokens = 40,
        Sampling = new() { Seed = 1 },
    };

    [Theory, InlineData(1, 1), InlineData(1, 2), InlineData(3, 1), InlineData(3, 2)]
    public async Task A_paused_answer_holds_no_session_and_is_the_same_as_without(int count, int rounds)
    {
        var (experts, pauses) = (Experts(count), 0);
        var pause = new HandPause(rounds, _ =>
        {
            pauses++;
            Assert.All(experts, expert => Assert.Equal(0, expert.Sessions));
            return Task.CompletedTask;
        });

        Assert.Equal(await TextAsync(Experts(count), Request, default), await TextAsync(experts, Request with { Pause = pause }, default));
        Assert.NotEqual(0, pauses);
    }

    [Fact]
    public async Task One_that_is_given_up_while_it_is_paused_ends()
    {
        using var leave = new CancellationTokenSource();
        var experts = Experts(1);
        var text = TextAsync(experts, Request with { Pause = new HandPause(1, token => Task.Delay(Timeout.Infinite, token)) }, leave.Token);

        await leave.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => text);
        Assert.Equal(0, experts[0].Sessions);
    }

    private static ToyExpert[] Experts(int count) => [.. Enumerable.Range(1, count).Select(i => new ToyExpert(ExpertId.Parse($"e{i}"), new(40, i)))];

    private static async Task<List<int>> TextAsync(ToyExpert[] experts, GenerationRequest request, CancellationToken cancellationToken) =>
        await new EnsembleTokenLoop(SimulatedPool.Of(experts), new(), TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance)
            .RunAsync(request, cancellationToken).Select(one => one.Token).ToListAsync(cancellationToken);

    /// <summary>Pauses once in so many rounds.</summary>
    private sealed class HandPause(int rounds, Func<CancellationToken, Task> wait) : IGenerationPause
    {
        private int _round;

        public bool IsDue() => ++_round % rounds == 0;

        public Task PauseAsync(CancellationToken cancellationToken) => wait(cancellationToken);
    }
}
