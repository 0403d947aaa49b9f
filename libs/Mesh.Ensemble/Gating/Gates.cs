namespace Mesh.Ensemble.Gating;

/// <summary>A session's gate by its name in the settings.</summary>
public static class Gates
{
    /// <param name="tokenizer">Fingerprint of the experts' tokenizer, where it is known.</param>
    /// <param name="model">The trained gate; without one, or where it was trained for another tokenizer, <see cref="GateKind.Learned"/> is the evidence alone.</param>
    /// <param name="question">What the trained gate made of the session's question. Without it, a gate that only reads questions is the evidence alone too.</param>
    public static IGate Create(EnsembleOptions options, GateModel? model, string? tokenizer, QuestionScores? question = null) => options.Gate switch
    {
        GateKind.Uniform => new UniformGate(),
        GateKind.Learned when model is not null && tokenizer == model.Tokenizer && (question is not null || model.VocabularySize > 0) => new LearnedGate(model, question),
        _ => new EvidenceGate(options.EvidenceDecay, options.EvidenceWeight),
    };
}
