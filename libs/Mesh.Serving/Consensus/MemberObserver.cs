using Mesh.Ensemble.Experts;
using Mesh.Serving.Answers;
using Mesh.Serving.Running;

namespace Mesh.Serving.Consensus;

/// <summary>Passes the work of all members on to the observers of the whole answer, with one start and one end.</summary>
internal sealed class MemberObserver(AnswerRun whole) : IAnswerObserver
{
    private readonly List<(Completion Completion, Ending Ending, TimeSpan Held)> _ended = [];
    private bool _hasStarted;

    public void OnStart(Completion completion)
    {
        lock (_ended)
            foreach (var observer in Interlocked.Exchange(ref _hasStarted, true) ? [] : whole.Observers)
                observer.OnStart(completion);
    }

    public void OnRead(ExpertPeer replica) => whole.OnRead(replica);

    public IChoiceObserver Observe(Completion completion, CompletionChoice choice) =>
        new ChoiceObservers([.. whole.Observers.Select(one => one.Observe(completion, choice)).OfType<IChoiceObserver>()], whole);

    public void OnEnd(Completion completion, Ending ending, TimeSpan held)
    {
        lock (_ended)
            _ended.Add((completion, ending, held));
    }

    /// <summary>Once, after all members have ended.</summary>
    /// <param name="winner">Null: the vote has failed or was stopped.</param>
    public void End(Completion? winner)
    {
        if (_ended.Count == 0)
            return;
        var (completion, hasFailed) = (winner ?? _ended[0].Completion, _ended.TrueForAll(one => one.Ending == Ending.Failed));
        var others = _ended.Select(one => one.Completion).Except([completion]).ToList();
        completion.Discarded = (others.Sum(one => one.PromptTokens), others.Sum(one => one.CompletionTokens));
        var ending = winner is not null ? Ending.Finished : hasFailed ? Ending.Failed : Ending.Abandoned;
        foreach (var observer in whole.Observers)
        {
            if (winner is { Settings.Stream: true })
                observer.OnGrown(new(winner.Choices[0]));
            observer.OnEnd(completion, ending, _ended.Max(one => one.Held));
        }
    }
}
