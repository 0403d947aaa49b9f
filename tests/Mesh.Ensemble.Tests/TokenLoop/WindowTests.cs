using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>Members whose contexts differ.</summary>
public sealed class WindowTests
{
    private const int Short = 24, Long = 60;

    private static readonly GenerationRequest Request = new() { Prompt = new[] { 1, 2 }, EndTokens = new HashSet<int>(), Trace = true, Sampling = new() { Temperature = 0 } };

    private readonly ToyExpert _short = new(ExpertId.Parse("short"), new(6, 1), Short), _long = new(ExpertId.Parse("long"), new(6, 2), Long);

    [Theory, InlineData(0), InlineData(8)]
    public void A_member_takes_part_while_the_text_fits_its_window(int speculation)
    {
        var answer = Run(SimulatedPool.Of(_short, _long), Request, new() { Speculation = speculation }).ToList();

        Assert.Equal([.. Enumerable.Repeat(2, Short - 1), .. Enumerable.Repeat(1, Long - Short)], answer.Select(next => next.Trace!.Votes.Count));
        Assert.All(answer.SelectMany(next => next.Trace!.Votes), vote => Assert.Null(vote.Dropped));
        Assert.Equal((FinishReason.Length, 0), (answer[^1].Finish, _short.Sessions));
    }

    [Fact]
    public void A_member_is_not_asked_about_a_prompt_that_is_too_long_for_it()
    {
        Assert.Equal(Long - Short, Run(SimulatedPool.Of(_short, _long), Request with { Prompt = new int[Short + 1] }).Count());
        Assert.Equal(0, _short.Steps);
    }

    [Fact]
    public void A_member_comes_back_when_the_window_has_slid()
    {
        var medium = new ToyExpert(ExpertId.Parse("medium"), new(6, 3), Long - 10);
        var votes = Run(SimulatedPool.Of(medium, _long), Request, new() { SlideAnchor = 2 }).Select(next => next.Trace!.Votes.Count(vote => vote.Dropped is null));
        Assert.Contains(2, votes.SkipWhile(count => count == 2));
    }

    [Fact]
    public void Nobody_is_left_when_the_long_member_goes()
    {
        var pool = SimulatedPool.Of(_short, _long);
        Assert.Throws<NoExpertException>(() =>
        {
            foreach (var _ in Run(pool, Request with { Prompt = new int[Short + 1] }, new() { NoExpertGrace = TimeSpan.Zero }))
                pool.Peers = [pool.Peers[0]];
        });
    }

    [Fact]
    public void A_joined_machine_sets_the_window_only_where_the_mesh_has_no_member_of_its_own()
    {
        ExpertPeer own = new(_short.Card, _short), joined = new(_long.Card with { ModelPath = ModelSource.OnMachine("sam").ModelPath }, _long);
        Assert.Equal(Short, Assert.Throws<ContextLengthException>(() => Run(new SimulatedPool(joined, own), Request with { Prompt = new int[Short + 1] }).Count()).Limit);
        Assert.Equal(Long - 1, Run(new SimulatedPool(joined), Request).Count());
    }

    private static IEnumerable<TokenEvent> Run(IExpertPool pool, GenerationRequest request, EnsembleOptions? options = null) =>
        new EnsembleTokenLoop(pool, options ?? new(), TimeProvider.System, NullLogger<EnsembleTokenLoop>.Instance).RunAsync(request).ToBlockingEnumerable();
}
