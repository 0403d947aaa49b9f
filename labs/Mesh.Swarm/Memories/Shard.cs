using Mesh.Swarm.Units;

namespace Mesh.Swarm.Memories;

/// <summary>The unit of one shard. One call at a time.</summary>
public sealed class Shard(IUnitStore store, SwarmOptions options) : IShard
{
    /// <summary>So many memories with the nearest keys are compared exactly.</summary>
    public const int Compared = 64;

    private readonly StateCache<ShardState> _state = new(store, cancellationToken => ShardState.LoadAsync(store, options.Checked(), cancellationToken));

    public async Task<IReadOnlyList<Neighbour>> RecallAsync(Cue cue, CancellationToken cancellationToken)
    {
        Embeddings.Check(cue.Embedding);
        var neighbours = new List<Neighbour>(Compared);
        foreach (var (example, agent, fitness, response, text) in (await _state.GetAsync(cancellationToken)).Near(SignKey.Of(cue.Embedding)))
            if (Embeddings.Cosine(cue.Embedding, example.Embedding) is > 0 and var similarity)
                neighbours.Add(new(
                    example.Id, example.At, similarity, example.Reward, example.Weight, example.Credits, agent, fitness,
                    cue.WithResponses ? response : null, cue.WithTexts && options.KeepsTexts && text is not null ? new(text) : null));
        neighbours.Sort((one, other) => other.Similarity.CompareTo(one.Similarity));
        return neighbours;
    }

    public async Task KeepAsync(Memory memory, CancellationToken cancellationToken)
    {
        var allowed = (options.KeepsTexts ? memory : memory with { Text = null }).Checked();
        await _state.ChangeAsync(state => state.Keep(allowed), cancellationToken);
    }

    public async Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken)
    {
        for (var left = Example.SetOf(lessons); left.Count > 0;)
            await _state.ChangeAsync(state => state.ForgetSome(left), cancellationToken);
    }

    public async Task<int> CountAsync(CancellationToken cancellationToken) => (await _state.GetAsync(cancellationToken)).Count;
}
