using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Sampling;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>Turns a prompt into tokens by asking K of N experts for every one of them. Safe for concurrent use.</summary>
public interface ITokenLoop
{
    /// <summary>
    /// The tokens of one completion, each as soon as it is chosen; the last event carries the <see cref="TokenEvent.Finish"/> reason.
    /// Cancelling frees the experts within one token.
    /// </summary>
    /// <exception cref="NoExpertException">None was left, also after <see cref="EnsembleOptions.NoExpertGrace"/>.</exception>
    /// <exception cref="ContextLengthException">The prompt does not fit the <see cref="ContextWindow"/> of the experts that would answer.</exception>
    /// <exception cref="Contracts.Images.ImageException">No expert could encode an image of the prompt.</exception>
    /// <exception cref="ConstraintException">The constraint of the request allows no token.</exception>
    /// <exception cref="ArgumentException">An empty prompt or a token outside the vocabulary.</exception>
    IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, CancellationToken cancellationToken = default);

    /// <summary>The experts that had the conversation's last turn, where a session had to choose among many.</summary>
    /// <param name="prompt">At least one token.</param>
    /// <param name="owner">See <see cref="CacheScope.Owner"/>.</param>
    IReadOnlyList<ExpertId> ExpertsBefore(ReadOnlySpan<int> prompt, ulong owner) => [];

    /// <summary>
    /// A replica was found to answer otherwise than the model it declares. Answers under way go on without it, from the first token that would have been another and
    /// that can still be taken back. Answers that begin later are not concerned: whoever calls this takes the replica out of the pool first.
    /// </summary>
    void Disown(ExpertId replica)
    {
    }
}

/// <summary>What to generate.</summary>
public sealed record GenerationRequest
{
    /// <summary>The prompt's token ids, at least one.</summary>
    public required ReadOnlyMemory<int> Prompt { get; init; }

    /// <summary>The start of the answer, drawn elsewhere and unfinished. It counts as if it was drawn here, but is not handed out.</summary>
    public ReadOnlyMemory<TokenEvent> Written { get; init; }

    /// <summary>What the answer will probably repeat. It is drafted from, and never changes the text. Drafts end before an id that is no token.</summary>
    public ReadOnlyMemory<int> Prediction { get; init; }

    /// <summary>The images whose cells the prompt has. The routing must admit only experts with their projector.</summary>
    public IReadOnlyList<PromptImage> Images { get; init; } = [];

    /// <summary>What the tokens are read with: no token is drawn that it lacks. Null: the experts' vocabularies alone decide.</summary>
    public IVocabulary? Vocabulary { get; init; }

    /// <summary>Null: all experts read <see cref="Prompt"/>.</summary>
    public IOwnPrompts? OwnPrompts { get; init; }

    public SamplingOptions Sampling { get; init; } = SamplingOptions.Default;

    /// <summary>Most tokens to generate, 1 or more; the context window may end it sooner.</summary>
    public int MaxTokens { get; init; } = 256;

    /// <summary>Tokens that end the text and are not part of it (the model's end-of-generation tokens).</summary>
    public required IReadOnlySet<int> EndTokens { get; init; }

    /// <summary>Ask this expert or replica alone instead of the mixture.</summary>
    public ExpertId? Only { get; init; }

    /// <summary>
    /// What it is answered with, instead of what the token loop was made with. Looked at between tokens: what it says then holds for the rest of the answer,
    /// until it says something else.
    /// </summary>
    public IRoutingSource? Routing { get; init; }

    /// <summary>Makes what the text must look like: when the answer begins, and again when tokens are taken back, since a constraint only goes forward.</summary>
    public Func<ITokenConstraint?>? NewConstraint { get; init; }

    /// <summary>Writes the constraint down for a lone expert, see <see cref="Contracts.Steps.StepSampling.Form"/>. Null: no expert is told.</summary>
    public Func<byte[]>? WriteConstraint { get; init; }

    /// <summary>A fresh one with every look, at the beginning of the text; null for free text.</summary>
    public ITokenConstraint? Constraint => NewConstraint?.Invoke();

    /// <summary>So many of the newest tokens are not handed out before the text has ended, 0 or more: what is taken back of them nobody has seen.</summary>
    public int Hold { get; init; }

    /// <summary>Whoever reads the tokens can take them back: see <see cref="TokenEvent.TakenBack"/>.</summary>
    public bool TakesBack { get; init; }

    /// <summary>What <see cref="EnsembleTokenLoop.OnDisowned"/> calls the answer; null: it is not told of.</summary>
    public string? Answer { get; init; }

    public IGenerationObserver? Observer { get; init; }

    /// <summary>The same object for all answers to one request, so that no more experts read it than read one.</summary>
    public SharedReaders Readers { get; init; } = new();

    /// <summary>Set where the answer is one of several samples that should use all replicas.</summary>
    public SampleSpread? Spread { get; init; }

    /// <summary>Who may reuse what the experts compute for it.</summary>
    public CacheScope Scope { get; init; }

    /// <summary>Is told before the first token how many of the prompt's tokens every expert that answered had cached.</summary>
    public Action<int>? OnCached { get; init; }

    /// <summary>Is told after a round how many drafts the experts checked, and how many of them were accepted.</summary>
    public Action<int, int>? OnDrafts { get; init; }

    /// <summary>Is told after a round how many drafts from <see cref="Prediction"/> were accepted, and how many rejected.</summary>
    public Action<int, int>? OnPredicted { get; init; }

    /// <summary>Is awaited before the first token, whenever more of the prompt has been read. The last call has the whole prompt.</summary>
    public Func<PromptProgress, CancellationToken, ValueTask>? OnProgress { get; init; }

    /// <summary>Null: nothing but the experts holds it up.</summary>
    public IGenerationPace? Pace { get; init; }

    /// <summary>Null: it is never paused.</summary>
    public IGenerationPause? Pause { get; init; }

    /// <summary>Attach a <see cref="TokenTrace"/> to every event.</summary>
    public bool Trace { get; init; }

    /// <summary>List this many most probable tokens of the mixture with every event; 0 to 20.</summary>
    public int TopLogProbabilities { get; init; }
}

/// <summary>The experts that have read a request. A session that has to choose among many takes these first.</summary>
public sealed class SharedReaders
{
    /// <summary>Null until somebody has chosen.</summary>
    public IReadOnlyList<ExpertId>? Experts { get; set; }
}

/// <summary>The prompt for experts that were trained on another markup.</summary>
public interface IOwnPrompts
{
    /// <summary>Asked once for every expert of a session; null where it reads <see cref="GenerationRequest.Prompt"/>.</summary>
    OwnPrompt? Of(ExpertPeer expert);
}

/// <summary>A conversation in the markup that one expert was trained on. The tokens of the answer are common to all.</summary>
/// <param name="Tokens">The prompt's token ids, at least one.</param>
/// <param name="Ends">Tokens that end a text in this markup alone: what the expert gives them is given to <paramref name="End"/>.</param>
/// <param name="End">One of <see cref="GenerationRequest.EndTokens"/>.</param>
/// <param name="PublicLength">See <see cref="CacheScope.PublicLength"/>.</param>
public sealed record OwnPrompt(ReadOnlyMemory<int> Tokens, IReadOnlyList<int> Ends, int End, int PublicLength = 0);

/// <summary>Is told how one generation goes, by the token loop itself: what it does must be quick and must not throw.</summary>
public interface IGenerationObserver
{
    /// <summary>It needs <see cref="OnPrompt"/> also where one expert answers alone, which is not asked for scores otherwise.</summary>
    bool WantsPromptScores => false;

    /// <summary>The mixture's log-probabilities of those of the prompt's tokens that the experts were asked for.</summary>
    void OnPrompt(double sum, int tokens) { }

    /// <summary>The gate's score of an expert that answered for the first token, or that the gate did not need to ask, with all priors, in nats.</summary>
    void OnFirstScore(ExpertId expert, double score)
    {
    }

    /// <summary>A round has ended, with one token or several.</summary>
    void OnRound(TimeSpan elapsed, int tokens) { }

    /// <summary>After a round, for every expert that was asked and could have been awaited.</summary>
    /// <param name="weight">Its share of the mixture.</param>
    /// <param name="answered">How long its answer took; null: the tokens were drawn without it.</param>
    /// <param name="tokens">The round's.</param>
    void OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens) { }

    /// <summary>A replica gets the text. An expert has several in a session only if one took over from another.</summary>
    void OnAsked(ExpertPeer replica) { }

    /// <summary>As <see cref="OnVote"/>, for the replica that gave the vote.</summary>
    void OnWeight(ExpertPeer replica, float weight, int tokens) { }

    /// <summary>For each token that several experts were asked to mix, and for each of them.</summary>
    /// <param name="agrees">It has answered, and gives no token more than the mixture's most probable one.</param>
    void OnMixed(ExpertPeer replica, bool agrees) { }

    /// <summary>At the end, for every expert that scored tokens of the text: by how much it foresaw them better than the mixture, in nats.</summary>
    void OnExpert(ExpertId expert, double sum, int tokens) { }
}

/// <summary>Says when a generation may go on: it stands still between two rounds, and asks nobody ahead of its turn.</summary>
public interface IGenerationPace
{
    /// <summary>Waits until a round may begin; what it returns is disposed when the round is over.</summary>
    /// <param name="tokens">About so many are decoded in it: the prompt's in the first, then as many as the last one gave.</param>
    ValueTask<IDisposable> EnterAsync(int tokens, CancellationToken cancellationToken);
}

public enum FinishReason
{
    None,
    /// <summary>An end token was chosen.</summary>
    Stop,
    /// <summary><see cref="GenerationRequest.MaxTokens"/> or the context window was reached.</summary>
    Length,
}

/// <summary>One chosen token.</summary>
/// <param name="Token">Its id; with <see cref="FinishReason.Stop"/> the end token, which is not part of the text.</param>
/// <param name="LogProbability">Natural log-probability under the mixture before temperature and truncation.</param>
/// <param name="Finish">Why this event is the last, or <see cref="FinishReason.None"/>. With Length this token is part of the text.</param>
/// <param name="Top">The mixture's most probable tokens, descending, when asked for.</param>
/// <param name="Trace">Who voted, when asked for.</param>
public readonly record struct TokenEvent(
    int Token, float LogProbability, FinishReason Finish, IReadOnlyList<TokenChance>? Top = null, TokenTrace? Trace = null)
{
    /// <summary>
    /// Above 0 it is no token: so many of the newest that were handed out are no part of the text any more, and the next ones take their place. Comes only where
    /// <see cref="GenerationRequest.TakesBack"/> is set, and never after the last token.
    /// </summary>
    public int TakenBack { get; init; }
}

public readonly record struct TokenChance(int Token, float LogProbability);

/// <summary>How one token came about.</summary>
/// <param name="Milliseconds">From the question to the choice.</param>
/// <param name="Votes">The experts that were asked, those that were left out included.</param>
/// <param name="Mode">"plain" or "speculative", or why speculation was not used.</param>
/// <param name="Routing">What held for it.</param>
public sealed record TokenTrace(double Milliseconds, IReadOnlyList<ExpertVote> Votes, string Mode, RoutingSnapshot? Routing = null);

/// <param name="Weight">Its share of the mixture, 0 to 1; 0 when it was left out.</param>
/// <param name="LogProbability">What it gave to the chosen token; null when it does not list it.</param>
/// <param name="Bytes">Of its answer on the wire.</param>
/// <param name="Dropped">Why its answer was not used (late, invalid, unreachable...), else null.</param>
public sealed record ExpertVote(ExpertId Expert, float Weight, float? LogProbability, double Milliseconds, int Bytes, string? Dropped)
{
    /// <summary>The one that was asked.</summary>
    public ReplicaId Replica { get; init; } = ReplicaId.FirstOf(Expert);
}

public sealed class NoExpertException(string message) : Exception(message)
{
    /// <summary>Follows the model's name.</summary>
    public const string ModelFault = "fails to compute a token. Its file may be damaged. The worker's log has the cause.";

    /// <summary>All experts are there, but each fails to compute.</summary>
    public bool IsModelFault { get; init; }
}

public sealed class ContextLengthException(int promptTokens, int limit)
    : Exception($"The prompt has {promptTokens} tokens; the context window of the experts that would answer holds {limit}.")
{
    public int PromptTokens { get; } = promptTokens;
    public int Limit { get; } = limit;
}
