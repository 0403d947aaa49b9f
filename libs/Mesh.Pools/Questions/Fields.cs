using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Training.Questions;

namespace Mesh.Pools.Questions;

/// <summary>The place that an expert's examples have given it in the gate.</summary>
/// <param name="Region">Null where they describe no field, or one that it may not have.</param>
internal sealed record Field(Examples Examples, ExampleField? Region);

/// <summary>Turns one state of the reader into the scores of one request's experts.</summary>
/// <param name="fields">In the order of <see cref="Roll.All"/>.</param>
/// <param name="trained">A gate with a question map.</param>
/// <param name="together">The experts that answer a question of nobody's field together. Null: the trained gate or the reader has it.</param>
/// <param name="mayAnswer">Whether the request can have that expert.</param>
internal sealed class Fields(IReadOnlyList<Field> fields, ExpertId reader, GateModel? trained, IReadOnlyList<ExpertId>? together, Func<ExpertId, bool> mayAnswer)
{
    /// <summary>Below this depth a field's chance is lost in the gate's doubt.</summary>
    private const double Near = 0.7;

    /// <summary>The question belongs to no field, whatever its state.</summary>
    public bool IsGeneral { get; init; }

    /// <summary>Set where the reader is too weak for general questions. This expert gets them, unless the gate was trained with both.</summary>
    public ExpertId? Leader { get; init; }

    /// <summary>
    /// A trusted field takes its chance from everybody, and the deepest goes first. An untrusted machine's takes it only from the general questions, and the earliest goes
    /// first: so no claim moves a question that has an expert.
    /// </summary>
    /// <exception cref="ArgumentException">The state is of another model.</exception>
    public QuestionScores Score(float[] state)
    {
        var placed = fields.Where(field => field.Region is not null).Select(field => (field.Examples, Depth: field.Region!.DepthOf(state))).ToList();
        var near = placed.Where(field => !IsGeneral && field.Depth > Near && mayAnswer(field.Examples.Expert)).ToList();
        var (chances, left) = (placed.ToDictionary(field => field.Examples.Expert.Value, _ => 0.0), 1.0);
        foreach (var (examples, depth) in near.Where(field => !field.Examples.IsClaim).OrderByDescending(field => field.Depth))
            left -= chances[examples.Expert.Value] = left * ExampleField.ChanceOf(depth);
        foreach (var (expert, chance) in trained?.Chances(state) ?? new() { [reader.Value] = 1 })
            chances[expert] = !IsGeneral ? left * chance : expert == reader.Value ? 1 : 0;
        foreach (var (examples, depth) in near.Where(field => field.Examples.IsClaim))
            chances[reader.Value] -= chances[examples.Expert.Value] = chances[reader.Value] * ExampleField.ChanceOf(depth);
        if (Leader is { Value: var leader } && (IsGeneral || trained?.Experts.Contains(leader) != true))
            (chances[leader], chances[reader.Value]) = (chances.GetValueOrDefault(leader) + chances[reader.Value], 0);
        if (together is null || chances[reader.Value] < 0.5)
            return Explained(new(chances, new(reader.Value, state), trained?.Question!.AskedShare ?? QuestionScores.UsualShare), state);
        // A claim must not cost a machine its place among the others either.
        foreach (var expert in together.Where(expert => !placed.Exists(field => field.Examples.Expert == expert && !field.Examples.IsClaim)))
            chances[expert.Value] = chances[reader.Value];
        return new(chances, new(reader.Value, state), askedShare: null);
    }

    /// <summary>An untrusted machine's examples are never quoted.</summary>
    private QuestionScores Explained(QuestionScores scores, float[] state)
    {
        var field = fields.FirstOrDefault(one => one.Region is not null && one.Examples.Expert.Value == scores.Leader);
        scores.Basis = IsGeneral ? ChoiceBasis.Memory
            : field?.Region!.DepthOf(state) > Near ? ChoiceBasis.Examples
            : trained?.Experts.Contains(scores.Leader) == true ? ChoiceBasis.Training : ChoiceBasis.General;
        if (scores.Basis == ChoiceBasis.Examples && field is { Examples.IsClaim: false })
            scores.NearestExample = field.Examples.Questions[field.Region!.NearestTo(state)];
        return scores;
    }
}
