using System.Collections.Immutable;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Pools.Questions;

namespace Mesh.Serving.Answers;

/// <summary>A plan while it is carried out: the lease on its model, and what the stages and the source add. They change it in turn, before it is written.</summary>
public sealed class AnswerRun
{
    private IRoutingSource? _routing;

    internal AnswerRun(AnswerPlan plan, ModelLease model) => (Plan, Model) = (plan, model);

    /// <summary>Changes to the winner's after a vote, as the model does, and when another server refuses the memories.</summary>
    public AnswerPlan Plan { get; internal set; }
    public ModelLease Model { get; internal set; }

    /// <summary>Settings, gate and experts of the answer; they may change while it runs.</summary>
    public IRoutingSource Routing => _routing ?? Model.Routing;

    /// <summary>The experts that could answer now.</summary>
    public IEnumerable<ExpertPeer> Writers => Model.Pool.Writers(Routing.Current);

    /// <summary>The prompt is too long, so the model was not loaded. The error is thrown after the answer has started, since some APIs tell it in their stream.</summary>
    internal ApiException? Overflow { get; init; }

    /// <summary>The part that this run answers, which the gate does not read again; null in the run of the whole question.</summary>
    internal QuestionPart? Part { get; set; }

    /// <summary>Set by the gate where this run cannot answer: the question has several parts, or is for an expert outside of <see cref="Model"/>.</summary>
    internal IReadOnlyList<QuestionPart> Parts { get; set; } = [];

    /// <summary>The replicas that were given the question for the gate.</summary>
    internal IReadOnlyList<ExpertPeer> GateReaders { get; set; } = [];

    /// <summary>The replicas that were given an image to tokenize.</summary>
    internal IEnumerable<ExpertPeer> ImageReaders { get; init; } = [];

    /// <summary>The experts that have read the prompt. All choices share them.</summary>
    internal SharedReaders Readers { get; } = new();

    /// <summary>So many samples may race. A budget may lower it, but not below 1, which is no race.</summary>
    public int Samples { get; set; } = 1;

    /// <summary>How far a request that reads ahead has come, also if it has given way.</summary>
    public PromptProgress ReadAhead { get; internal set; }

    /// <summary>The members of one consensus share it.</summary>
    internal SampleSpread? Spread { get; set; }

    /// <summary>What the observers add to the system fingerprint.</summary>
    internal string Basis { get; private set; } = "";

    internal ImmutableArray<IAnswerObserver> Observers { get; set; } = [];

    /// <summary>The observers that were there before the routing. They hear all parts and samples.</summary>
    internal ImmutableArray<IAnswerObserver> SharedObservers { get; set; } = [];

    /// <summary>Set for a consensus, whose members are planned already. It has each of them written, and gives the winner.</summary>
    internal Func<InferenceStep, Task<(Completion Winner, ConsensusReport Report)>>? Vote { get; init; }

    public void RouteBy(IRoutingSource routing) => _routing = routing;

    /// <param name="change">Is applied again whenever the routing has changed.</param>
    public void AmendRouting(Func<RoutingSnapshot, RoutingSnapshot> change) => RouteBy(new AmendedRouting(Routing, change));

    /// <param name="basis">Changes with whatever the observer had a say in; the system fingerprint changes with it.</param>
    public void AddObserver(IAnswerObserver observer, string basis = "") => (Observers, Basis) = (Observers.Add(observer), Basis + basis);

    /// <inheritdoc cref="IAnswerObserver.OnRead"/>
    internal void OnRead(ExpertPeer replica)
    {
        foreach (var observer in Observers)
            observer.OnRead(replica);
    }

    /// <inheritdoc cref="IAnswerObserver.OnAsked"/>
    internal void OnAsked(ExpertPeer replica)
    {
        foreach (var observer in Observers)
            observer.OnAsked(replica);
    }

    /// <summary>Gives the same snapshot for as long as the routing below it does, so a round allocates nothing.</summary>
    private sealed class AmendedRouting(IRoutingSource below, Func<RoutingSnapshot, RoutingSnapshot> change) : IRoutingSource
    {
        private Held? _held;

        public RoutingSnapshot Current
        {
            get
            {
                var seen = below.Current;
                if (Volatile.Read(ref _held) is not { } held || !ReferenceEquals(held.Seen, seen))
                    Volatile.Write(ref _held, held = new(seen, change(seen)));
                return held.Made;
            }
        }

        public bool AwaitsReplica => below.AwaitsReplica;

        private sealed record Held(RoutingSnapshot Seen, RoutingSnapshot Made);
    }
}
