using System.Collections.Immutable;
using Mesh.Contracts.Experts;

namespace Mesh.Ensemble.Experts;

/// <summary>One replica of an admitted expert: what it is and how to reach it. A new object for every (re)registration.</summary>
public sealed class ExpertPeer(ModelCard card, IExpertChannel channel)
{
    /// <summary>Whose vote it gives. By default it is the expert's first replica.</summary>
    public ExpertId Id { get; init; } = channel.Expert;

    /// <summary>Where it runs: the other end of <see cref="Channel"/>.</summary>
    public ReplicaId Replica => new(Channel.Expert);

    public ModelCard Card { get; } = card;
    public IExpertChannel Channel { get; } = channel;
    public ExpertLoad Load { get; init; } = new();

    /// <summary>The name of the worker or the joined machine that computes; null where it is not known.</summary>
    public string? Host { get; init; }

    /// <summary>Of a split replica, as last reported while this connection lasted.</summary>
    public Chain? Chain { get; set; }

    /// <summary>It is on a joined machine that was not invited as one of the mesh's own. That machine's owner can read what it is asked.</summary>
    public bool IsUntrusted => Card.IsJoined && !Standing.IsOwn;

    /// <summary>It may not answer for its expert, so only a request that names this replica gets it.</summary>
    public bool OnlyByName { get; init; }

    /// <summary>Unless somebody says otherwise it is a stranger.</summary>
    public ExpertStanding Standing { get; init; } = new();

    /// <summary>Fingerprint of the tokenizer whose ids it is asked with, which a trained gate must be for; its own may have other special tokens.</summary>
    public string Tokenizer { get; set; } = card.TokenizerFingerprint;

    /// <summary>An order among replicas for work that is one step, such as an embedding: the lowest is done first.</summary>
    public (bool IsUnsound, double Seconds) Backlog => (Load.IsLeaving || Load.IsSilent, (1.0 + Load.Outstanding + Load.OtherSessions) / Math.Max(1, Card.PromptTokensPerSecond));

    /// <summary>It can be asked for tokens; one that only embeds is no part of any mixture.</summary>
    public bool Writes => !Card.EmbeddingsOnly;

    /// <summary>A state is as private as its prompt, and nobody can check it. So only own machines give and get any.</summary>
    internal bool SharesStates => Card.SharesStates && Standing.IsOwn;

    /// <summary>One that is leaving still does.</summary>
    internal bool GivesStates(long now) => SharesStates && Load.Answers(now);
}

/// <summary>The replicas that may be asked now. Those of one expert have the same <see cref="ExpertPeer.Id"/>. Loading, offline and refused ones are not in it.</summary>
public interface IExpertPool
{
    ImmutableArray<ExpertPeer> Peers { get; }

    /// <summary>Whether the expert is being loaded and will soon be in the pool; for null, whether any is.</summary>
    bool IsLoading(ExpertId? id) => false;

    /// <summary>Why its host refuses a replica that has left the pool; null: it does not.</summary>
    string? RefusalOf(ReplicaId replica) => null;

    /// <summary>Why the machine of a replica that has left the pool rests; null: it does not.</summary>
    string? RestOf(ReplicaId replica) => null;

    /// <summary>Completes when <see cref="Peers"/> is no longer <paramref name="seen"/>.</summary>
    Task WaitForChangeAsync(ImmutableArray<ExpertPeer> seen, CancellationToken cancellationToken);
}
