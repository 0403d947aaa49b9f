using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;

namespace Mesh.Serving.Running;

/// <summary>All who listen to one choice, as the one observer that the token loop knows.</summary>
/// <param name="run">Its observers hear which replicas are asked, without a call for each token.</param>
internal sealed class ChoiceObservers(IChoiceObserver[] all, AnswerRun run) : IChoiceObserver
{
    public bool WantsPromptScores => Array.Exists(all, static one => one.WantsPromptScores);

    public void OnPrompt(double sum, int tokens)
    {
        foreach (var one in all)
            one.OnPrompt(sum, tokens);
    }

    public void OnFirstScore(ExpertId expert, double score)
    {
        foreach (var one in all)
            one.OnFirstScore(expert, score);
    }

    public void OnRound(TimeSpan elapsed, int tokens)
    {
        foreach (var one in all)
            one.OnRound(elapsed, tokens);
    }

    public void OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens)
    {
        foreach (var one in all)
            one.OnVote(expert, weight, answered, tokens);
    }

    public void OnAsked(ExpertPeer replica)
    {
        run.OnAsked(replica);
        foreach (var one in all)
            one.OnAsked(replica);
    }

    public void OnWeight(ExpertPeer replica, float weight, int tokens)
    {
        foreach (var one in all)
            one.OnWeight(replica, weight, tokens);
    }

    public void OnMixed(ExpertPeer replica, bool agrees)
    {
        foreach (var one in all)
            one.OnMixed(replica, agrees);
    }

    public void OnExpert(ExpertId expert, double sum, int tokens)
    {
        foreach (var one in all)
            one.OnExpert(expert, sum, tokens);
    }

    public void OnToken(in TokenEvent token)
    {
        foreach (var one in all)
            one.OnToken(token);
    }
}
