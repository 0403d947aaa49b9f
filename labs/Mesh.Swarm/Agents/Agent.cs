using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Agents;

/// <summary>The unit of one place. It stores the genome once, and a journal of lessons; the trained network is made of both when it is needed. One call at a time.</summary>
public sealed class Agent(IUnitStore store) : IAgent
{
    /// <summary>A full journal drops its older half.</summary>
    public const int MostLessons = 1024;

    private readonly StateCache<AgentState> _state = new(store, cancellationToken => AgentState.LoadAsync(store, cancellationToken));

    public async Task<Opinion?> AskAsync(Inquiry inquiry, CancellationToken cancellationToken)
    {
        Embeddings.Check(inquiry.Embedding);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(inquiry.Experts.Count, Inquiry.MostExperts);
        var state = await _state.GetAsync(cancellationToken);
        if (!state.Is(inquiry.Agent))
            return null;
        var (question, rewards, evidence) = (SparseQuestion.Of(inquiry.Embedding), new float[inquiry.Experts.Count], new float[inquiry.Experts.Count]);
        var known = state.Mind.Judge(question, inquiry.Experts, rewards, evidence);
        return new(inquiry.Agent, state.Fitness.Mean(), rewards, evidence, known, inquiry.WithResponse ? state.Mind.Respond(question) : null);
    }

    public async Task<Learned?> LearnAsync(Teaching teaching, CancellationToken cancellationToken)
    {
        var example = teaching.Example.Checked();
        var state = await _state.ChangeAsync(s => s.Is(teaching.Agent) ? s.Learn(example) : [], cancellationToken);
        if (!state.Is(teaching.Agent))
            return null;
        var response = teaching.WithResponse ? state.Mind.Respond(SparseQuestion.Of(example.Embedding)) : null;
        return new(new(teaching.Agent, state.Interactions, state.Fitness), state.IsRevised(example.Id), response);
    }

    public async Task<bool> ReviseAsync(Example example, CancellationToken cancellationToken)
    {
        example.Checked();
        return (await _state.ChangeAsync(state => state.Revise(example), cancellationToken)).Holds(example.Id);
    }

    public async Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken)
    {
        var ids = Example.SetOf(lessons);
        await _state.ChangeAsync(state => state.Forget(ids), cancellationToken);
    }

    public async Task<Heritage?> BequeathAsync(AgentId agent, CancellationToken cancellationToken) =>
        await _state.GetAsync(cancellationToken) is var state && state.Is(agent) ? state.Bequeath() : null;

    public async Task BearAsync(Birth birth, CancellationToken cancellationToken)
    {
        birth.Heritage.Genome.Checked();
        ArgumentOutOfRangeException.ThrowIfGreaterThan(birth.Heritage.Journal.Count, MostLessons);
        if (birth.Heritage.Journal.DistinctBy(entry => entry.Example.Checked().Id).Count() != birth.Heritage.Journal.Count)
            throw new ArgumentException("A journal cannot hold a training example twice.");
        await _state.ChangeAsync(state => state.Bear(birth), cancellationToken);
    }

    public async Task DieAsync(AgentId agent, CancellationToken cancellationToken) => await _state.ChangeAsync(state => state.Die(agent), cancellationToken);

    public async Task<AgentProfile?> DescribeAsync(AgentId agent, CancellationToken cancellationToken) =>
        await _state.GetAsync(cancellationToken) is var state && state.Is(agent) ? new(agent, state.Generation, state.Interactions, state.Fitness.Mean()) : null;
}
