using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Evaluation.Models;
using Mesh.Inference.Experts;
using Mesh.Platform.Status;
using Mesh.Training.Scores;

namespace Mesh.Evaluation.Perplexity;

/// <summary>Has the experts score the texts, one expert after the other so that only one model is in memory.</summary>
/// <param name="cache">See <see cref="LocalHarness"/>.</param>
public sealed class Scorer(string? cache)
{
    /// <exception cref="EvaluationException">An expert refused a text.</exception>
    public async Task<ScoreTable> RunAsync(
        IReadOnlyList<ExpertSpec> specs, IReadOnlyList<EvalText> texts, BeginProgress progress, CancellationToken cancellationToken)
    {
        var tokens = texts.Sum(t => t.Tokens.Length);
        var bars = specs.Select(spec => progress($"{spec.Id}: scoring {tokens:n0} tokens", tokens)).ToArray();
        // A fold at a time, so that measuring finds what training has read.
        var parts = texts.GroupBy(t => t.Fold).Select(fold => new ScoreTable([.. specs.Select(s => s.Id.Value)], [.. fold])).ToArray();
        foreach (var (column, spec) in specs.Index())
            foreach (var table in parts)
            {
                var rows = await new LocalHarness(cache).RunAsync(spec, table.Texts, new Scores(table.Texts),
                    number => bars[column](table.Texts[number].Tokens.Length), cancellationToken);
                foreach (var (number, row) in rows.Index())
                    row.CopyTo(table.Of(number, column), 0);
            }
        return ScoreTable.Join(parts);
    }

    private sealed class Scores(IReadOnlyList<EvalText> texts) : IMeasure<float[]>
    {
        public string Suffix => ".scores";

        /// <summary>A second text keeps the model busy while the first one's answer is handled.</summary>
        public int AtOnce => 2;

        public async Task<float[]> AskAsync(LlamaExpert expert, int number, CancellationToken cancellationToken)
        {
            var (text, request, reply) = (texts[number], new StepRequest(), new StepReply());
            request.Reset(SessionId.New(), turn: 1, position: 0);
            request.Append(text.Tokens);
            request.Scores = text.Scored;
            await expert.StepAsync(request, reply, cancellationToken);
            expert.Release(request.Session);
            return reply.Status == StepStatus.Ok && reply.ScoreCount == text.Scored ? reply.Scores.ToArray() : throw new EvaluationException(
                $"Expert '{expert.Expert}' answered {reply.Status} with {reply.ScoreCount} scores to a window of {text.Tokens.Length} tokens. "
                + "Check that --window fits its context window.");
        }

        public byte[] Write(float[][] results) => LocalHarness.BytesOf(results);

        public float[][]? Read(byte[] file)
        {
            if (file.Length != sizeof(float) * texts.Sum(text => (long)text.Scored))
                return null;
            var (values, end) = (MemoryMarshal.Cast<byte, float>(file).ToArray(), 0);
            return [.. texts.Select(text => values[end..(end += text.Scored)])];
        }
    }
}
