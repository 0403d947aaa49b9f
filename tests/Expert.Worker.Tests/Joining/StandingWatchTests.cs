using Mesh.Contracts.Experts;
using Mesh.Joining;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Joining;

public sealed class StandingWatchTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly StandingWatch _watch;
    private int _streams, _questions;
    private bool _isAway;

    public StandingWatchTests() => _watch = new(() => _streams, AskAsync, (_, _) => { }, _ => { }, _time);

    [Fact]
    public async Task An_idle_machine_asks_until_it_has_an_answer_and_then_rarely()
    {
        _isAway = true;
        await QuestionsInAsync(120);
        Assert.InRange(await QuestionsInAsync(120), 2, 8);
        _isAway = false;
        Assert.Equal(1, await QuestionsInAsync(400));
        Assert.InRange(await QuestionsInAsync(3600), 2, 9);
    }

    [Fact]
    public async Task A_stream_that_comes_back_costs_no_question_and_one_that_stays_closed_costs_one()
    {
        _streams = 1;
        Assert.Equal(6, await QuestionsInAsync(3600));
        _streams = 0;
        Assert.Equal(0, await QuestionsInAsync(4));
        _streams = 1;
        Assert.Equal(0, await QuestionsInAsync(120));
        _streams = 0;
        Assert.Equal(1, await QuestionsInAsync(120));
    }

    private Task<ReplicaStanding[]> AskAsync(CancellationToken cancellationToken)
    {
        _questions++;
        return _isAway ? throw new HttpRequestException() : Task.FromResult<ReplicaStanding[]>([]);
    }

    private async Task<int> QuestionsInAsync(int seconds)
    {
        for (_questions = 0; seconds > 0; seconds--)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await _watch.TickAsync(CancellationToken.None);
        }
        return _questions;
    }
}
