using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Learning;

/// <summary>Joins what agents and memories say. Each counts by <c>exp(fitness per lesson)</c>.</summary>
internal static class Beliefs
{
    /// <summary>A reward of 1 is the largest bonus.</summary>
    private const float NatsPerReward = Belief.MostNats;

    /// <summary>The spread for an expert of which nothing is known, in rewards.</summary>
    private const float Exploration = 0.4f;

    /// <summary>For how many memories the first guess counts: 0 without agents, else what the agents expect.</summary>
    private const float PlainGuess = 0.5f, AgentsGuess = 3;

    /// <summary>The part of a memory's similarity that comes from the response embeddings, where both are there.</summary>
    private const float ResponseShare = 0.25f;

    public static Belief[] Of(IReadOnlyList<string> experts, IReadOnlyList<Opinion> opinions, IReadOnlyList<Neighbour> neighbours)
    {
        var (guesses, evidence, known) = (new float[experts.Count], new float[experts.Count], 0f);
        var response = new float[Genome.ResponseSize];
        Span<float> direction = stackalloc float[Genome.ResponseSize];
        var total = opinions.Sum(opinion => MathF.Exp(opinion.Fitness));
        foreach (var opinion in opinions)
        {
            var share = MathF.Exp(opinion.Fitness) / total;
            known += share * opinion.Known;
            for (var i = 0; i < experts.Count; i++)
                (guesses[i], evidence[i]) = (guesses[i] + share * opinion.Rewards[i], evidence[i] + share * opinion.Evidence[i]);
            if (opinion.Response is null)
                continue;
            Embeddings.Unpack(opinion.Response, direction);
            for (var i = 0; i < response.Length; i++)
                response[i] += share * direction[i];
        }
        var recalled = Recall(neighbours, known > 0 ? Embeddings.Pack(response) : null);
        var guess = known > 0 ? AgentsGuess : PlainGuess;
        // Nothing is tried out on questions of a kind that nobody gives feedback on: nothing would be learned from it.
        var curiosity = 1 - 1 / (1 + Math.Max(known, recalled.Values.Sum(sums => sums.Weight)));
        var beliefs = new Belief[experts.Count];
        for (var i = 0; i < beliefs.Length; i++)
        {
            var (weight, reward) = recalled.GetValueOrDefault(experts[i]);
            var spread = Exploration * curiosity / MathF.Sqrt(1 + Math.Max(evidence[i], weight / PlainGuess));
            beliefs[i] = new(NatsPerReward * (guess * guesses[i] + reward) / (guess + weight), NatsPerReward * spread);
        }
        return beliefs;
    }

    /// <summary>For each expert the weight of its memories, and their weighted rewards. Age counts back from the newest of them.</summary>
    private static Dictionary<string, (float Weight, float Reward)> Recall(IReadOnlyList<Neighbour> neighbours, byte[]? response)
    {
        var sums = new Dictionary<string, (float Weight, float Reward)>();
        if (neighbours.Count == 0)
            return sums;
        var (newest, fittest) = (neighbours.Max(n => n.At), neighbours.Max(n => n.Fitness));
        foreach (var neighbour in neighbours)
        {
            var similarity = response is null || neighbour.Response is null
                ? neighbour.Similarity
                : Math.Max(0, float.Lerp(neighbour.Similarity, Embeddings.Cosine(response, neighbour.Response), ResponseShare));
            var fading = (float)Math.Pow(0.5, (newest - neighbour.At).TotalDays / LessonWeights.HalfLife);
            var weight = similarity * similarity * similarity * neighbour.Weight * fading * MathF.Exp(neighbour.Fitness - fittest);
            foreach (var (expert, share) in neighbour.Credits)
            {
                var sum = sums.GetValueOrDefault(expert);
                sums[expert] = (sum.Weight + weight * share, sum.Reward + weight * share * neighbour.Reward);
            }
        }
        return sums;
    }
}
