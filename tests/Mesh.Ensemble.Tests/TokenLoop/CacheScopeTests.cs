using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Simulation.Experts;

namespace Mesh.Ensemble.Tests.TokenLoop;

public sealed class CacheScopeTests
{
    [Fact]
    public void After_a_slide_all_behind_the_anchor_is_private() => Assert.Equal([new(7, 4), new(7, 2)], ScopesOf(tokens: 40));

    [Theory, InlineData(new[] { 9, 4, 5, 6 }, 2), InlineData(new[] { 9, 9, 9, 9, 9, 5, 6 }, 5)]
    public void Another_markup_has_its_own_public_start(int[] own, int from) =>
        Assert.Equal([new(7, from)], ScopesOf(tokens: 3, own: new(own, [], 0, from)));

    private static HashSet<CacheScope> ScopesOf(int tokens, OwnPrompt? own = null)
    {
        var (pool, toy) = (new ToyPool(new() { SlideAnchor = 2 }), new ToyExpert(ExpertId.Parse("watched"), new(30, 1), 20));
        var watched = new Watched(toy, own);
        pool.Put(new ExpertPeer(toy.Card, watched));
        pool.Ask(ToyPool.Request([1, 2, 3, 4, 5, 6], tokens: tokens) with { Scope = new(7, 4), OwnPrompts = watched });
        return watched.Scopes;
    }

    private sealed class Watched(ToyExpert toy, OwnPrompt? own) : IExpertChannel, IOwnPrompts
    {
        public HashSet<CacheScope> Scopes { get; } = [];
        public ExpertId Expert => toy.Expert;
        public void Release(SessionId session) => toy.Release(session);
        public OwnPrompt? Of(ExpertPeer expert) => own;

        public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            Scopes.Add(request.Scope);
            return toy.StepAsync(request, reply, cancellationToken);
        }
    }
}
