namespace Mesh.Ensemble.Gating;

/// <summary>A session's gate by its name in the settings.</summary>
public static class Gates
{
    /// <param name="tokenizer">Fingerprint of the experts' tokenizer, where it is known.</param>
    /// <param name="model">The trained gate; without one, or where it was trained for another tokenizer, <see cref="GateKind.Learned"/> is the evidence alone.</param>
    /// <param name="question">What was made of the session's question. Without it, a gate that only reads questions is the evidence alone too.</param>
    public static IGate Create(EnsembleOptions options, GateModel? model, string? tokenizer, QuestionScores? question = null)
    {
        if (options.Gate != GateKind.Learned)
            return options.Gate == GateKind.Uniform ? new UniformGate() : new EvidenceGate(options.EvidenceDecay, options.EvidenceWeight);
        IGate gate = Trained(model, tokenizer, question) is { } trained ? new LearnedGate(trained)
            : question is { AskedShare: not null } ? new EvidenceGate(QuestionGate.EvidenceDecay, QuestionGate.EvidenceWeight)
            : new EvidenceGate(options.EvidenceDecay, options.EvidenceWeight);
        return question is null ? gate : new QuestionGate(gate, question);
    }

    /// <summary>The model, if it has a say. A gate of tokens has none in a question of some expert's field: it does not know that expert, and could outweigh it.</summary>
    public static GateModel? Trained(GateModel? model, string? tokenizer, QuestionScores? question) =>
        model is not null && tokenizer == model.Tokenizer && (model.Question is null ? question?.AskedShare is null : question is not null || model.VocabularySize > 0)
            ? model
            : null;
}
