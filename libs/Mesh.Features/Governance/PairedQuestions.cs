using System.Collections.Immutable;
using System.Threading.Channels;
using Mesh.Contracts.Requests;
using Mesh.Features.Governance.Canary;
using Mesh.Features.Governance.Routing;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Features.Governance;

/// <summary>A user's question that both sides of a canary are to answer.</summary>
public sealed record PairedQuestion(AnswerRequest Request, PairCounts Counts);

/// <summary>
/// Takes a sample of a canary's questions, for <see cref="PairRunner"/> to put to both sides. Only the candidate's sessions are taken: nobody of the control may meet an
/// expert that is only tried.
/// </summary>
public sealed class PairedQuestions(PoolGovernance governance)
{
    private const int MaxPromptTokens = 2048, MaxAnswerTokens = 64;

    /// <summary><see cref="PairCounts"/> bounds it.</summary>
    private readonly Channel<PairedQuestion> _waiting = Channel.CreateUnbounded<PairedQuestion>(new() { SingleReader = true });

    private volatile Measurement? _running;

    public ChannelReader<PairedQuestion> Waiting => _waiting.Reader;

    /// <summary>Has the question of a candidate's session taken once it is answered, if it may be repeated.</summary>
    public void Watch(AnswerRun run, MeshSessions pool)
    {
        var mesh = pool.Routing.Current;
        // Quarantined text is answered only with an override, which allows it once. Ratings have no say in background work, so pairs would miss a change of learning.
        // A waiting question would keep its images outside of every budget, even those that its model did not read.
        if (run.Plan is { Prompts: [{ Length: <= MaxPromptTokens } prompt], MaxTokens: > 0, Settings.Labels.Override: null }
            && !run.Plan.Request.Input.Images.Any() && !run.Plan.Request.IsPrivate && mesh.Candidate?.Learning == mesh.Control.Learning && pool.Meter.Pairs is { } counts)
            run.AddObserver(new Taker(_waiting.Writer, new(Repeated(run.Plan), counts), prompt));
    }

    /// <summary>The next request with a <see cref="AnswerRequest.Canary"/> is measured into the result. They run one at a time.</summary>
    public Measurement Begin() => _running = new();

    /// <summary>Gives a repeated question its side. It counts as no session, and leaves the experts' standings alone.</summary>
    /// <exception cref="ApiException">Unavailable: that canary does not run in the request's pool now.</exception>
    public void Route(AnswerRun run, CanarySide side)
    {
        var pool = governance.Of(run.Model.Pool);
        if (governance.Tried != run.Model.Pool || pool.Meter.Pairs?.Proposal != side.Proposal || _running is not { } measurement)
            throw new ApiException(ErrorKind.Unavailable, "The canary is over, or runs in another pool.");
        run.RouteBy(new MeshSession(side.IsCandidate ? Arm.Candidate : Arm.Control, null, pool, run.Model.Wanted, run.Model));
        run.AddObserver(measurement);
    }

    /// <summary>
    /// At temperature 0 two answers differ by the change alone. The model, the named experts, <c>own_machines</c> and the labels stay as the user sent them, so the text
    /// reaches nobody whom the request excluded.
    /// </summary>
    private static AnswerRequest Repeated(AnswerPlan plan) => plan.Request with
    {
        Settings = plan.Settings with
        {
            Kind = RequestKind.Background,
            IsCheck = true,
            Sampling = plan.Settings.Sampling with { Temperature = 0, Seed = 0 },
            MaxTokens = Math.Min(plan.MaxTokens, MaxAnswerTokens),
            Choices = 1,
            Candidates = 1,
            Stream = false,
            Echo = false,
            Trace = false,
            Receipt = false,
            LogProbabilities = null,
            Probabilities = null,
        },
    };

    /// <summary>Listens to one side's answer.</summary>
    public sealed class Measurement : IAnswerObserver, IChoiceObserver
    {
        private readonly Lock _gate = new();
        private double _promptSum;
        private int _promptTokens;

        public SideScores Scores { get; private set; }

        public bool WantsPromptScores => true;

        public IChoiceObserver Observe(Completion completion, CompletionChoice choice) => this;

        public void OnPrompt(double sum, int tokens)
        {
            lock (_gate)
                (_promptSum, _promptTokens) = (_promptSum + sum, _promptTokens + tokens);
        }

        public void OnEnd(Completion completion, Ending ending, TimeSpan held)
        {
            lock (_gate)
                Scores = new(completion.MeanLogProbability, _promptTokens > 0 ? _promptSum / _promptTokens : null);
        }
    }

    /// <summary>An answer that has finished was refused by no stage.</summary>
    private sealed class Taker(ChannelWriter<PairedQuestion> waiting, PairedQuestion question, ImmutableArray<int> prompt) : IAnswerObserver
    {
        public void OnEnd(Completion completion, Ending ending, TimeSpan held)
        {
            if (ending == Ending.Finished && question.Counts.TryTake(prompt.AsSpan()))
                waiting.TryWrite(question);
        }
    }
}
