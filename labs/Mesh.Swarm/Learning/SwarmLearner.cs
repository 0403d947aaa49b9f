using System.Collections.Concurrent;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Memories;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Learning;

/// <summary>Asks and teaches a swarm. It stores nothing itself, and is safe for concurrent use; several may share the same units.</summary>
public sealed class SwarmLearner : ILearner
{
    private readonly LearningMethod _method;
    private readonly ISwarmUnits _units;
    private readonly SwarmOptions _options;
    private readonly TimeProvider _time;
    private readonly Calls _calls;
    private readonly Roster _roster;
    private readonly Lifecycle _lifecycle;
    private readonly ShardRing _ring;
    private long _changes;

    /// <param name="method">Who gives advice: memories, agents or both. Who learns is said by each lesson's decision.</param>
    /// <param name="founders">Null for those of <see cref="Founders.EvolvedAsync"/>.</param>
    /// <exception cref="ArgumentException">The method is none of the swarm's, or an option is out of range.</exception>
    public SwarmLearner(LearningMethod method, ISwarmUnits units, SwarmOptions options, TimeProvider time, IReadOnlyList<Genome>? founders = null)
    {
        if (!HasAgents(method) && !HasMemories(method))
            throw new ArgumentException($"The swarm has no method '{method}'.", nameof(method));
        if (founders is [])
            throw new ArgumentException("A swarm needs at least one founder.", nameof(founders));
        (_method, _units, _options, _time) = (method, units, options.Checked(), time);
        _calls = new(options, time);
        _roster = new(units, options, _calls);
        _lifecycle = new(units, _calls, () => founders is null ? Founders.EvolvedAsync(options.Seed) : Task.FromResult(founders));
        _ring = new(options.Shards);
    }

    /// <summary>Lets the founders be born, and finishes open births and deaths. The first lesson for agents does that too.</summary>
    /// <exception cref="IOException">A birth is still open.</exception>
    public async Task<Census> StartAsync(CancellationToken cancellationToken) => await NoticeAsync(await _lifecycle.BearAllAsync(cancellationToken), cancellationToken);

    /// <summary>Writes nothing. Units that fail or miss <see cref="SwarmOptions.AdviceDeadline"/> are left out; without any, the advice is neutral.</summary>
    public async ValueTask<Advice> AdviseAsync(Question question, IReadOnlyList<Candidate> experts, CancellationToken cancellationToken)
    {
        Embeddings.Check(question.Embedding);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(experts.Count, Inquiry.MostExperts);
        using var deadline = new CancellationTokenSource(_options.AdviceDeadline, _time);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var (names, both) = (experts.Select(e => e.Expert).ToArray(), _method == LearningMethod.SwarmMemories);
        var recalling = HasMemories(_method) ? RecallAsync(new Cue(question.Embedding, both), patience.Token) : Task.FromResult<List<Neighbour>>([]);
        var agents = HasAgents(_method) ? await _roster.PickAsync(patience.Token) : [];
        var replies = await Task.WhenAll(
            agents.Select(agent => _calls.OrNullAsync(token => _units.Agent(agent.Place).AskAsync(new(agent, question.Embedding, names, both), token), patience.Token)));
        var (opinions, neighbours) = (replies.OfType<Opinion>().ToList(), await recalling);
        cancellationToken.ThrowIfCancellationRequested();
        return new(Beliefs.Of(names, opinions, neighbours), Roster.Note(opinions.Select(opinion => opinion.Agent)));
    }

    /// <summary>The memories of the most similar questions, with their texts if any are kept. Shards that fail are left out.</summary>
    public async Task<IReadOnlyList<Neighbour>> RecallAsync(Question question, CancellationToken cancellationToken)
    {
        Embeddings.Check(question.Embedding);
        var neighbours = await RecallAsync(new Cue(question.Embedding, WithResponses: true, WithTexts: true), cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        return neighbours;
    }

    /// <summary>It throws unless all is stored: repeat it then. A lesson of a method that is not the swarm's is passed over.</summary>
    /// <exception cref="ArgumentException">The lesson is out of range; a repeat will not help.</exception>
    public ValueTask LearnAsync(Lesson lesson, CancellationToken cancellationToken) => LearnAsync(lesson, null, cancellationToken);

    /// <param name="text">For the memory; its beginning is kept if <see cref="SwarmOptions.KeepsTexts"/> allows it.</param>
    public async ValueTask LearnAsync(Lesson lesson, string? text, CancellationToken cancellationToken)
    {
        var method = lesson.Decision.Method;
        if (!HasAgents(method) && !HasMemories(method))
            return;
        var example = Example.Of(lesson);
        var best = HasAgents(method) ? await TeachAsync(example, lesson.Decision.Note, HasMemories(method), cancellationToken) : null;
        if (!HasMemories(method))
            return;
        var kept = _options.KeepsTexts ? text?[..Math.Min(text.Length, Memory.MostCharacters)] : null;
        var memory = new Memory(example, best?.Status.Agent, best?.Status.Fitness.Mean() ?? 0, best?.Response, kept);
        await _calls.AllAsync(_ring.Owners(example.Id, _options.Copies), (shard, token) => _units.Shard(shard).KeepAsync(memory, token), cancellationToken);
    }

    /// <summary>
    /// Removes the lessons from all shards and all agents, whatever their method. It throws unless all is removed: repeat it then.
    /// Any descendant may hold a lesson, so this calls every agent. It does not undo births and deaths, nor a lesson's effect on the rewards of later ones.
    /// </summary>
    public async ValueTask ForgetAsync(IReadOnlyList<Lesson> lessons, CancellationToken cancellationToken)
    {
        foreach (var ids in lessons.Select(Example.IdOf).Chunk(Example.MostForgotten))
            await Task.WhenAll(
                _calls.AllAsync(Enumerable.Range(0, _options.Shards), (shard, token) => _units.Shard(shard).ForgetAsync(ids, token), cancellationToken),
                _lifecycle.TellAllAsync((place, token) => _units.Agent(place).ForgetAsync(ids, token), cancellationToken));
    }

    private static bool HasAgents(LearningMethod method) => method is LearningMethod.Swarm or LearningMethod.SwarmMemories;

    private static bool HasMemories(LearningMethod method) => method is LearningMethod.Memories or LearningMethod.SwarmMemories;

    private async Task<List<Neighbour>> RecallAsync(Cue cue, CancellationToken patience)
    {
        var replies = await Task.WhenAll(Enumerable.Range(0, _options.Shards)
            .Select(shard => _calls.OrNullAsync<IReadOnlyList<Neighbour>>(async token => await _units.Shard(shard).RecallAsync(cue, token), patience)));
        // Copies differ while a changed vote is on its way: the newest counts.
        var newest = new Dictionary<Guid, Neighbour>();
        foreach (var neighbour in replies.SelectMany(reply => reply ?? []))
            if (!newest.TryGetValue(neighbour.Id, out var other) || neighbour.At > other.At)
                newest[neighbour.Id] = neighbour;
        return [.. newest.Values.OrderByDescending(neighbour => neighbour.Similarity).Take(Shard.Compared)];
    }

    /// <returns>The reply of the fittest agent; null if all that took part have died.</returns>
    private async Task<Learned?> TeachAsync(Example example, string? note, bool withResponse, CancellationToken cancellationToken)
    {
        IReadOnlyList<AgentId> agents = [.. Roster.Read(note).Where(agent => agent.Place < _options.MaxLearners)];
        if (agents.Count == 0)
            agents = await StandInsAsync(example, cancellationToken);
        var replies = await Task.WhenAll(
            agents.Select(agent => _calls.OneAsync(token => _units.Agent(agent.Place).LearnAsync(new(agent, example, withResponse), token), cancellationToken)));
        var learned = replies.OfType<Learned>().ToList();
        await NoticeAsync(await _lifecycle.SettleAsync(new([.. learned.Select(l => l.Status)], [], []), cancellationToken), cancellationToken);
        // Descendants of these agents may hold an earlier vote.
        if (replies.Any(reply => reply is null or { Revised: true }))
            await ReviseAsync(example, cancellationToken);
        return learned.MaxBy(l => l.Status.Fitness.Mean());
    }

    /// <summary>Agents for a lesson in which none took part, as before the founders are born. A repeat of it goes to no further agents.</summary>
    private async Task<IReadOnlyList<AgentId>> StandInsAsync(Example example, CancellationToken cancellationToken)
    {
        await StartAsync(cancellationToken);
        var holders = await ReviseAsync(example, cancellationToken);
        var agents = await _calls.OneAsync(token => _units.Broker.SampleAsync(new(_options.Asked, SplitMix.Hash(example.Id.ToString())), token), cancellationToken);
        return holders.Count == 0 ? agents : [.. agents.Where(agent => holders.Contains(agent.Place))];
    }

    /// <returns>The places that hold the lesson.</returns>
    private async Task<HashSet<int>> ReviseAsync(Example example, CancellationToken cancellationToken)
    {
        var holders = new ConcurrentQueue<int>();
        await _lifecycle.TellAllAsync(
            async (place, token) =>
            {
                if (await _units.Agent(place).ReviseAsync(example, token))
                    holders.Enqueue(place);
            },
            cancellationToken);
        return [.. holders];
    }

    /// <summary>Takes a new sample of agents if any was born or died.</summary>
    private async Task<Census> NoticeAsync(Census census, CancellationToken cancellationToken)
    {
        var changes = 2 * census.Births - census.Unborn.Count + census.Disused;
        if (Interlocked.Exchange(ref _changes, changes) != changes)
            await _roster.RenewAsync((ulong)changes, cancellationToken);
        return census;
    }
}
