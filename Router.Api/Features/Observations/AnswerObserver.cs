using Mesh.Contracts.Experts;
using Mesh.Contracts.Observations;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Router.Api.Features.Learning.Answers;

namespace Router.Api.Features.Observations;

/// <summary>One answer to a user in the making: what is seen of it goes to its session, and to the window.</summary>
internal sealed class AnswerObserver(ObservationWindow window, Completion completion, CompletionChoice choice, TimeProvider time) : IGenerationObserver
{
    private readonly long _begun = time.GetTimestamp();
    private readonly List<int> _tokens = [];   // the first ones, where texts are kept
    private readonly Guidance? _guidance = choice.Index == 0 ? completion.Session.Guidance : null;   // feedback names a completion, and is taken to mean its first answer
    private bool _isFirst = true;

    public bool WantsPromptScores => completion.Session.WantsPromptScores;

    public void OnPrompt(double sum, int tokens) => completion.Session.OnPrompt(sum, tokens);

    public void OnFirstScore(ExpertId expert, double score) => _guidance?.OnFirstScore(expert, score);

    public void OnRound(TimeSpan elapsed, int tokens)
    {
        completion.Session.OnRound(elapsed, tokens);
        window.OnRound(elapsed, tokens, _isFirst);
        if (_isFirst)
            window.OnFirstToken(time.GetElapsedTime(_begun));
        _isFirst = false;
    }

    public void OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens)
    {
        window.OnVote(expert, weight, answered, tokens);
        _guidance?.OnVote(expert, weight, tokens);
        if (completion.Settings.Receipt)
            completion.Weights.AddOrUpdate(expert, weight * tokens, (_, sum) => sum + weight * tokens);
    }

    public void OnExpert(ExpertId expert, double sum, int tokens) => completion.Session.OnExpert(expert, sum, tokens);

    /// <summary>The newest tokens are no part of the answer any more.</summary>
    /// <param name="left">Tokens that the answer still has.</param>
    public void OnTakenBack(int left) => _tokens.RemoveRange(Math.Min(left, _tokens.Count), Math.Max(0, _tokens.Count - left));

    public void OnToken(in TokenEvent token)
    {
        if (window.KeepsTexts && token.Finish != FinishReason.Stop && _tokens.Count < RouterObservations.MostText)
            _tokens.Add(token.Token);
        if (choice.Finish != FinishReason.None)
            window.OnAnswer(completion.Id, completion.Tokenizer, completion.PromptOf(choice), System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_tokens), choice.MeanLogProbability, choice.Drawn);
    }
}
