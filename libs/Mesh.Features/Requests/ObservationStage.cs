using System.Runtime.InteropServices;
using Mesh.Contracts.Images;
using Mesh.Contracts.Observations;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.TokenLoop;
using Mesh.Features.Requests.Observing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Serving;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;

namespace Mesh.Features.Requests;

/// <summary>Lets a request's recording watch its answer, keeps unsure answers, and tells the meter how much work it was.</summary>
public sealed class ObservationStage(UnsureAnswers unsure, RouterMeter meter, HomeAnswers atHome, IMeshNode node)
    : IInferenceStage, IAnswerObserver
{
    private volatile UntrustedMachines _untrusted = new(null, false);

    public Task InvokeAsync(InferenceContext context, InferenceStep next)
    {
        var run = context.Run;
        if (run.Plan.Settings.Kind is not (RequestKind.Preview or RequestKind.ReadAhead) && context.TrialModels is null)
            run.AddObserver(this);
        if (context.Meter is IAnswerObserver recording)
            run.AddObserver(recording);
        return next(context);
    }

    public void OnStart(Completion completion) => KeepAtHome(completion);

    public IChoiceObserver? Observe(Completion completion, CompletionChoice choice)
    {
        // The agent stores what it makes of a text.
        var showsText = !KeepAtHome(completion) && unsure.KeepsTextsOf(completion.Request.Caller)
            && completion.Settings.Caching == PromptCaching.Saved;
        return showsText && completion.Settings.Kind == RequestKind.User ? new ChoiceObserver(unsure, completion, choice) : null;
    }

    public void OnEnd(Completion completion, Ending ending, TimeSpan held)
    {
        var read = completion.PromptTokens + completion.Discarded.PromptTokens;
        var written = completion.CompletionTokens + completion.Discarded.CompletionTokens;
        if (completion.Settings.Kind == RequestKind.Background)
            meter.OnBackground(read + written);
        else
            meter.OnCompletion(read, written, held);
    }

    private bool KeepAtHome(Completion completion)
    {
        if (completion.Request.IsPrivate || StaysAtHome(completion.Settings))
            atHome.Add(completion.Id);
        return atHome.Contains(completion.Id);
    }

    /// <summary>
    /// The agent puts observed texts to the whole mesh again. So it gets none of a request that demanded own machines, and, where the mesh has untrusted machines, none
    /// that was meant for some experts only.
    /// </summary>
    private bool StaysAtHome(CompletionSettings settings)
    {
        if (settings.Ensemble is { OwnMachines: true })
            return true;
        if (settings is { Model: ModelDirectory.Mixture, Ensemble: null or { Experts: null } })
            return false;
        var (now, known) = (node.Configuration, _untrusted);
        if (!ReferenceEquals(known.Configuration, now))
            _untrusted = known = new(now, now?.Machines?.Any(machine => !machine.Own) == true);
        return known.AreThere;
    }

    private sealed record UntrustedMachines(MeshConfiguration? Configuration, bool AreThere);

    private sealed class ChoiceObserver(UnsureAnswers unsure, Completion completion, CompletionChoice choice) : IChoiceObserver
    {
        private readonly List<int> _tokens = [];   // the first ones

        public void OnToken(in TokenEvent token)
        {
            if (token.TakenBack > 0)
            {
                CollectionsMarshal.SetCount(_tokens, Math.Min(_tokens.Count, choice.TokenCount));
                return;
            }
            if (token.Finish != FinishReason.Stop && _tokens.Count < RouterObservations.MostText)
                _tokens.Add(token.Token);
            // No expert wrote the parts as one text after this prompt, so scoring it would say nothing of the mixture.
            // Nor can the agent repeat a prompt with an image.
            if (completion.Tokenizer is not null
                && choice is { Finish: not FinishReason.None, Parts.Count: 0 } && ImageCells.End(completion.PromptOf(choice)) == 0)
                unsure.Add(
                    completion.Id, completion.Tokenizer, completion.PromptOf(choice), CollectionsMarshal.AsSpan(_tokens),
                    choice.MeanLogProbability, choice.Drawn, completion.Family);
        }
    }
}
