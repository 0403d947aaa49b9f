using System.Collections.Immutable;
using System.Security.Cryptography;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Pools.Questions;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Answers;

/// <summary>
/// An accepted request on its way to the token loop. It never changes: a filter hands on a copy with another routing or one more observer, and can do nothing
/// else to it.
/// </summary>
public sealed record AnswerPlan
{
    private const int IdLength = 29;

    /// <summary>Of a prompt that is no conversation, so many of the last tokens are the question.</summary>
    private const int QuestionTokens = 1024;

    private IRoutingSource? _routing;

    /// <param name="id">Null: a new one.</param>
    internal AnswerPlan(AnswerRequest request, ModelLease model, IReadOnlyList<int[]> prompts, int maxTokens, string? id = null)
    {
        (Request, Model, Prompts, MaxTokens) = (request, model, prompts, maxTokens);
        Settings = request.Settings with { Sampling = SamplingDefaults.Apply(request.Settings.Sampling, model) };
        Id = id ?? request.IdPrefix + RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", IdLength);
        if (prompts is not [var prompt])
            return;
        var chat = request.Input as AnswerInput.Chat;
        Question = chat?.Turns.LastOrDefault(turn => turn.Role == "user")?.Content ?? model.Tokenizer.Decode(prompt.AsSpan(Math.Max(0, prompt.Length - QuestionTokens)));
        Thoughts = chat is null ? null : ChatPrompt.ThoughtsBehind(prompt, model.Tokenizer, Settings.Form, chat.End);
    }

    public string Id { get; }
    public AnswerRequest Request { get; }

    /// <summary>The request's, with the <see cref="SamplingDefaults"/> of its model.</summary>
    public CompletionSettings Settings { get; }

    public ModelLease Model { get; }

    /// <summary>None is empty. Every prompt has <see cref="CompletionSettings.Candidates"/> choices, in order.</summary>
    public IReadOnlyList<int[]> Prompts { get; }

    /// <summary>The last thing that the user said, or the end of a text; null where there are several prompts.</summary>
    public string? Question { get; }

    /// <summary>Null where no thoughts can come.</summary>
    public ThoughtStart? Thoughts { get; }

    /// <summary>Most tokens of one choice.</summary>
    public int MaxTokens { get; }

    /// <summary>Settings, gate and experts of the answer; they may change while it runs.</summary>
    public IRoutingSource Routing => _routing ?? Model.Routing;

    /// <summary>The experts that could answer now.</summary>
    public IEnumerable<ExpertPeer> Writers => Model.Pool.Writers(Routing.Current);

    /// <summary>The prompt is too long, so the model was not loaded. It is thrown where the token loop would: some APIs tell it in their stream.</summary>
    internal ApiException? Overflow { get; init; }

    /// <summary>The replicas that were given the question for the gate.</summary>
    internal IReadOnlyList<ExpertPeer> GateReaders { get; init; } = [];

    /// <summary>Set by the gate where this plan cannot answer: the question has several parts, or is for an expert outside of <see cref="Model"/>.</summary>
    internal IReadOnlyList<QuestionPart>? Parts { get; init; }

    /// <summary>Set in the plan that was made for one of those. The gate does not read it again.</summary>
    internal QuestionPart? Part { get; init; }

    internal SharedReaders Readers { get; } = new();

    /// <summary>A part of the system fingerprint.</summary>
    internal string Basis { get; private init; } = "";

    internal ImmutableArray<IAnswerObserver> Observers { get; init; } = [];

    /// <summary>Whether a text has the form of an answer's id.</summary>
    public static bool IsId(string text) => text.Length > IdLength && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    public AnswerPlan RoutedBy(IRoutingSource routing) => this with { _routing = routing };

    /// <param name="change">Is applied again whenever the routing has changed.</param>
    public AnswerPlan Amended(Func<RoutingSnapshot, RoutingSnapshot> change) => RoutedBy(new AmendedRouting(Routing, change));

    /// <param name="basis">Changes with whatever the observer had a say in; the system fingerprint changes with it.</param>
    public AnswerPlan ObservedBy(IAnswerObserver observer, string basis = "") => this with { Observers = Observers.Add(observer), Basis = Basis + basis };

    /// <inheritdoc cref="IAnswerObserver.OnRead"/>
    internal void OnRead(ExpertPeer replica)
    {
        foreach (var observer in Observers)
            observer.OnRead(replica);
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

        private sealed record Held(RoutingSnapshot Seen, RoutingSnapshot Made);
    }
}

/// <summary>What a trace tells of the decisions that a <see cref="RoutingSnapshot"/> follows.</summary>
public interface IGovernedRouting
{
    /// <summary>Of the configuration; 0 where nobody governs.</summary>
    long Version { get; }

    /// <summary>The session tries a change in a canary.</summary>
    bool IsCandidate { get; }

    /// <summary>0 to 3; null where phases are not in use.</summary>
    int? EffectivePhase { get; }

    bool IsDegraded { get; }
}
