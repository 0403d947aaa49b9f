using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Governance.Acts;
using Mesh.Governance.State;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Platform.Catalog;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Evaluation.Audits;

/// <summary>What the declared model finds when it reads a recorded session once more.</summary>
/// <param name="Outside">Those of the answers that are outside the limits.</param>
/// <param name="Worst">As a multiple of the limit.</param>
public sealed record Judgement(SessionEvidence Evidence, ExpertSpec Spec, int Answers, int Outside, double Worst, RulingVerdict Verdict)
{
    /// <param name="limits">Null: those for a model of its size.</param>
    /// <exception cref="EvaluationException">The model cannot run here, or cannot read the session.</exception>
    public static async Task<Judgement> OfAsync(SessionEvidence evidence, ExpertSpec spec, PrintLimits? limits, CancellationToken cancellationToken)
    {
        try
        {
            await using var expert = await LlamaExpert.LoadAsync(spec, new(), NullLogger.Instance, cancellationToken: cancellationToken);
            var comparisons = new List<PrintComparison>();
            await foreach (var some in new ReplayReader(expert).CompareAsync(SessionReplay.Read(evidence.Steps), cancellationToken))
                comparisons.AddRange(some);
            limits ??= PrintLimits.For(expert.Card.Parameters);
            var outside = comparisons.Count(c => limits.Reach(c) > 1);
            var verdict = outside == 0 ? RulingVerdict.Honest
                : new AuditTest().Add(comparisons, limits).Verdict == AuditVerdict.Breach ? RulingVerdict.Breach
                : RulingVerdict.Undecided;
            return new(evidence, spec, comparisons.Count, outside, comparisons.Select(limits.Reach).DefaultIfEmpty().Max(), verdict);
        }
        catch (Exception fault) when (fault is ModelLoadException or ReplayException or InvalidDataException)
        {
            throw new EvaluationException(fault.Message);
        }
    }

    /// <param name="file">That of the evidence.</param>
    /// <param name="worker">Who signed the answers, if any worker did.</param>
    public Ruling ToRuling(string mesh, string member, string file, string? worker) => new(
        mesh, member, Evidence.Expert, $"{Evidence.Session}", HashOf([file]), HashOf(SplitFile.All(Spec.ModelPath)),
        Answers, Outside, Math.Min(Math.Round(Worst, 1), Ruling.Farthest), Verdict, worker);

    /// <summary>SHA-256 of files, as if they were one.</summary>
    private static string HashOf(IReadOnlyList<string> files)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[1 << 20];
        foreach (var file in files)
        {
            using var stream = File.OpenRead(file);
            for (int read; (read = stream.Read(buffer)) > 0;)
                hash.AppendData(buffer, 0, read);
        }
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}
