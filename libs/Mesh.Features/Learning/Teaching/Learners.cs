using Mesh.Features.Learning.Settings;
using Mesh.Learning;
using Mesh.Learning.Choices;
using Mesh.Learning.Lessons;
using Mesh.Learning.Questions;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Teaching;

/// <summary>The methods of learning behind one door: the regression in this process, the others wherever they live.</summary>
public sealed partial class Learners(Regressions regressions, IServiceProvider services, IOptions<LearningOptions> options, TimeProvider time, ILogger<Learners> log)
{
    private bool _isFailing;

    /// <summary>What people voted for, else this router's own. The other learners have one state each, so they serve the default pool only.</summary>
    public LearningMethod MethodOf(SessionSnapshot routing) =>
        (routing.Learning?.Method ?? options.Value.Method) is var method && (routing.Pool.IsDefault || method == LearningMethod.Off) ? method : LearningMethod.Regression;

    /// <summary>The learner that has to be told of lessons; null for a method that reads the book or nothing.</summary>
    public ILearner? Remote(LearningMethod method) => services.GetKeyedService<ILearner>(method);

    /// <summary>Null where the learner has nothing to say, or does not say it in time.</summary>
    public async ValueTask<Advice?> AdviseAsync(SessionSnapshot routing, Question question, Candidate[] experts, CancellationToken cancellationToken)
    {
        var method = MethodOf(routing);
        if (method != LearningMethod.Regression)
            return Remote(method) is { } learner ? await AskAsync(learner, question, experts, cancellationToken) : null;
        if (regressions.For(routing) is not { Sums.Experts.IsEmpty: false } model)
            return null;
        var beliefs = new Belief[experts.Length];
        model.Advise(question, experts, beliefs);
        return new(beliefs);
    }

    private async Task<Advice?> AskAsync(ILearner learner, Question question, Candidate[] experts, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(options.Value.AdviceTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            var advice = await learner.AdviseAsync(question, experts, either.Token);
            _isFailing = false;
            return advice;
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            if (!_isFailing)
                LogNoAdvice(deadline.IsCancellationRequested ? $"It took more than {options.Value.AdviceTimeout.TotalMilliseconds:0} ms." : fault.Message);
            _isFailing = true;
            return null;
        }
    }

    [LoggerMessage(LogLevel.Warning, "The swarm is unavailable, so only the gate selects experts: {Reason}")]
    private partial void LogNoAdvice(string reason);
}
