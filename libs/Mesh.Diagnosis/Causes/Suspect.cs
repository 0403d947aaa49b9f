using Mesh.Contracts.Records;
using Mesh.Diagnosis.Replaying;
using Mesh.Governance.Operations;

namespace Mesh.Diagnosis.Causes;

internal readonly record struct Loss(Job Job, double Seconds)
{
    /// <summary>Less than this share of a request's time is noise.</summary>
    private const double MinShare = 0.01;

    public RequestRecord Record => Job.Record;

    public bool IsNoticed => Seconds > 0 && Seconds >= MinShare * Record.Seconds;
}

/// <param name="Text">The change as an instruction for people.</param>
internal sealed record Candidate(Operation Operation, string Text);

/// <summary>A possible cause, before it is known whether it matters.</summary>
/// <param name="Subject">Tells it from others of its kind.</param>
/// <param name="Describe">Gets those of the losses that the reader may see, at least one.</param>
/// <param name="Advice">The cure where no candidate helps.</param>
internal sealed record Suspect(CauseKind Kind, string Subject, IEnumerable<Loss> Losses, Func<List<Loss>, string> Describe, string Advice)
{
    /// <summary>The changes to try, the mildest first. Gets the machines that other cures have taken.</summary>
    public Func<IReadOnlySet<string>, IEnumerable<Candidate>> Candidates { get; init; } = _ => [];

    /// <summary>Set where it also happens in a healthy mesh: it matters only from this share of a model's time on.</summary>
    public double? UsualShare { get; init; }
}
