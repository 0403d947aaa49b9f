using Mesh.Ensemble.Gating;
using Mesh.Platform.Status;
using Mesh.Training.Gates;
using Mesh.Training.Scores;

namespace Mesh.Evaluation.Perplexity;

/// <summary>The scores that experts gave to texts.</summary>
/// <param name="Fingerprint">Of the experts' common tokenizer.</param>
public sealed record ScoredCorpus(ScoreTable Table, string Fingerprint, int VocabularySize)
{
    /// <summary>Trains a gate on all folds but one.</summary>
    public (GateModel Model, TrainingPlan Plan) Fit(int heldOut, int epochs, BeginProgress progress, CancellationToken cancellationToken)
    {
        var bar = progress($"Training a gate without fold {heldOut + 1} of {EvalText.Folds}", GateSearch.Settings);
        return GateSearch.Run(Table, heldOut, epochs, Fingerprint, VocabularySize, () => bar(1), cancellationToken);
    }

    /// <summary>The loss of a gate and that of the evidence alone, in nats per token, on the windows of the held-out fold.</summary>
    public (int Windows, double Learned, double Evidence) Validate(GateModel model)
    {
        var heldOut = Table.Only(Table.Numbers(fold => fold == EvalTexts.HeldOut));
        return (heldOut.Texts.Count, GateSearch.PerToken(heldOut, () => new LearnedGate(model)), GateSearch.PerToken(heldOut, EvalRows.Evidence));
    }
}
