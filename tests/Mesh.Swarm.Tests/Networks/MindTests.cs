using Mesh.Swarm.Networks;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Tests.Networks;

public sealed class MindTests
{
    private readonly World _world = new(1);

    [Fact]
    public void A_step_raises_the_preference_by_what_the_gradient_says()
    {
        var (network, question, head) = (new Network(Genome.Random(1)), SparseQuestion.Of(_world.Ask(0).Embedding), new float[Genome.Wide]);
        new SplitMix(1).AddNoise(head, 0.1f);
        network.Forward(question);
        var (before, slope) = (network.Prefer(head), network.Backward(head));

        network.Step(head, 0.01f);

        network.Forward(question);
        Assert.Equal(1, (network.Prefer(head) - before) / (0.01 * slope), tolerance: 0.01);
    }

    [Fact]
    public void A_new_expert_takes_the_place_of_the_one_that_was_longest_in_no_lesson()
    {
        var mind = Mind.Of(Genome.Random(1), Enumerable.Range(0, Mind.MostExperts).Append(0).Append(99).Select(expert => ExampleOf(0, $"e{expert}", 1)));

        var evidence = new float[3];
        mind.Judge(SparseQuestion.Of(_world.Ask(0).Embedding), ["e0", "e1", "e99"], new float[3], evidence);

        Assert.Equal(Mind.MostExperts, mind.Experts);
        Assert.Equal([true, false, true], evidence.Select(lessons => lessons > 0));
    }

    [Fact]
    public void Responses_are_nearer_within_a_domain_than_between_domains()
    {
        var mind = Mind.Of(Genome.Random(1), Enumerable.Range(0, 300).Select(i => ExampleOf(i % 2, "small", i % 2 * 2 - 1)));

        Assert.True(Similarity(0, 0) > Similarity(0, 1) + 0.2);

        double Similarity(int one, int other) => Enumerable.Range(0, 30).Average(_ => Embeddings.Cosine(Response(one), Response(other)));
        byte[] Response(int domain) => mind.Respond(SparseQuestion.Of(_world.Ask(domain).Embedding));
    }

    private Example ExampleOf(int domain, string expert, float reward) => new(default, default, _world.Ask(domain).Embedding, reward, 1, [new(expert, 1)]);
}
