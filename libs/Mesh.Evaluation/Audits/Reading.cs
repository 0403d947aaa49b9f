using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Tokenizer;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Evaluation.Audits;

/// <summary>A way in which a model reads a text. Sums are made in another order in each, and so rounded otherwise.</summary>
/// <param name="Threads">Null: as a worker chooses.</param>
/// <param name="PerStep">Tokens of a step; 0: the whole text in one.</param>
/// <param name="Together">The sessions of all texts go on at once.</param>
internal sealed record Reading(string Name, int? Threads, int PerStep, bool Together)
{
    /// <summary>Tokens that one reply answers for: so an audit reads.</summary>
    private const int Audit = StepLimits.Drafts + 1;

    /// <summary>The first is that of an audit.</summary>
    public static readonly IReadOnlyList<Reading> All =
    [
        new("17 tokens a step", null, Audit, Together: false),
        new("token by token", null, 1, Together: false),
        new("whole prompt", null, 0, Together: false),
        new("beside others", 1, 1, Together: true),
        // Token by token the threads would mostly wait for each other.
        new("2 threads", 2, Audit, Together: false),
    ];

    /// <summary>A session for each way and text, the texts of one way one after the other.</summary>
    /// <exception cref="ModelLoadException">The model cannot run here.</exception>
    public static async Task<IReadOnlyList<IReadOnlyList<Exchange>>> AllAsync(
        ExpertSpec spec, InferenceOptions options, int count, CancellationToken cancellationToken)
    {
        using var tokenizer = ModelTokenizer.Load(spec.ModelPath);
        int[][] texts = [.. CalibrationTexts.All.Take(count).Select(t => tokenizer.Encode(t, addSpecial: true, parseSpecial: true))];
        var sessions = new List<IReadOnlyList<Exchange>>();
        foreach (var group in All.GroupBy(r => r.Threads))
        {
            var onCpu = spec with { Threads = group.Key, GpuLayers = 0 };
            await using var expert = await LlamaExpert.LoadAsync(onCpu, options, NullLogger.Instance, cancellationToken: cancellationToken);
            foreach (var reading in group)
                sessions.AddRange(await reading.RecordAsync(expert, texts, cancellationToken));
        }
        return sessions;
    }

    private async Task<IReadOnlyList<IReadOnlyList<Exchange>>> RecordAsync(IExpertChannel expert, int[][] texts, CancellationToken cancellationToken)
    {
        if (Together)
            return await Task.WhenAll(texts.Select(RecordAsync));
        var sessions = new List<IReadOnlyList<Exchange>>();
        foreach (var text in texts)
            sessions.Add(await RecordAsync(text));
        return sessions;

        Task<IReadOnlyList<Exchange>> RecordAsync(int[] text) =>
            TextSession.RecordAsync(expert, text, PerStep == 0 ? text.Length : Audit, PerStep == 0 ? Audit : PerStep, cancellationToken);
    }
}
