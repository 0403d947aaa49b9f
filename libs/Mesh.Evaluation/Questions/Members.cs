using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;
using Mesh.Serving.Grading;

namespace Mesh.Evaluation.Questions;

/// <summary>The experts that a gate is trained for, and the one of them that reads the questions.</summary>
public sealed record Members(IReadOnlyList<ExpertSpec> Experts, ExpertSpec Reader)
{
    /// <summary>Of each expert. With fewer, the fifth that is held out says nothing.</summary>
    private const int MinQuestions = 10;

    public IReadOnlyList<string> Names { get; } = [.. Experts.Select(expert => expert.Id.Value)];

    /// <param name="reader">Null: the one without adapters.</param>
    /// <exception cref="EvaluationException">There is no choice, the experts share no base, or it is not clear who reads.</exception>
    public static Members Of(IReadOnlyList<ExpertSpec> experts, string? reader)
    {
        if (experts.Count < 2)
            throw EvaluationException.Usage("A gate needs at least two experts, but --models names only one.");
        var shapes = experts.DistinctBy(expert => expert.ModelPath).Select(expert => (expert.Id, Shape: ModelShape.Of(expert.ModelPath))).DistinctBy(e => e.Shape);
        if (shapes.ToArray() is [var one, var other, ..])
            throw EvaluationException.Usage(
                $"The experts share no base: '{one.Id}' is {one.Shape}, '{other.Id}' is {other.Shape}. Train their gate with --texts.");
        var able = experts.Where(expert => reader is null ? expert.Adapters.Count == 0 : expert.Id.Value == reader).ToArray();
        var why = reader is null ? $"{able.Length} experts have no adapters, so it is not clear which is the base" : $"There is no expert '{reader}'";
        return able is [var chosen]
            ? new(experts, chosen)
            : throw EvaluationException.Usage(
                $"{why}. Name the one that reads the questions with --reader: {string.Join(", ", experts.Select(expert => expert.Id))}.");
    }

    /// <summary>The number of the expert that answers a domain: the one of its name, else the reader.</summary>
    public int NumberOf(string domain) => Names.Index().Where(e => e.Item == domain).Select(e => (int?)e.Index).FirstOrDefault() ?? NumberOf(Reader.Id.Value);

    /// <exception cref="EvaluationException">An expert has too few of them.</exception>
    public void Check(IEnumerable<LabelledQuestion> questions)
    {
        var counts = questions.CountBy(question => Names[NumberOf(question.Domain)]).ToDictionary();
        if (Names.Where(name => counts.GetValueOrDefault(name) < MinQuestions)
            .Select(name => $"'{name}' has {counts.GetValueOrDefault(name)}").ToArray() is [_, ..] few)
            throw EvaluationException.Usage(
                $"Every expert needs {MinQuestions} different questions or more, with its name as their domain: {string.Join(", ", few)}.");
    }
}
