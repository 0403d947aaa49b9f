using Mesh.Inference.Native;
using Mesh.Inference.Sparse;
using Mesh.Inference.Tokenizer;

namespace Mesh.Inference.Decoding;

internal enum StepProgress
{
    More,
    Done,
    BadRow,
}

/// <summary>Reads a decoded batch into the replies: exact scores, sparse distributions, the continuation.</summary>
internal sealed class StepAnswer(DecodeContext context, int vocabulary, ModelHandle model, IDrafter? drafter, ConstraintReader constraints)
{
    private readonly DraftChoice _choice = new();

    public void OnAdmitted(StepWork work)
    {
        if (work.Request is { Continuation: > 0 } or { Sampling.Form: not null })
            (work.Sequence!.Draws ??= new(constraints, vocabulary)).OnAdmitted(work.Request);
    }

    public StepProgress Collect(StepWork work, BatchBuffer batch)
    {
        if (work.Stage?.WantedFrom is { } wanted)
            return PassOn(work, wanted);
        var (request, reply, sequence) = (work.Request, work.Reply, work.Sequence!);
        for (var i = 0; i < work.BatchCount; i++)
        {
            var position = work.Next++;
            sequence.Append(request.Tokens[position - request.Position], work.NextScore);
            work.NextScore = float.NaN;
            if (!batch.HasOutput(work.BatchStart + i))
                continue;
            var row = context.Logits(work.BatchStart + i, vocabulary);
            var logSumExp = RowReduction.LogSumExp(row, out var max);
            if (!float.IsFinite(logSumExp))
                return StepProgress.BadRow;
            if (position + 1 < work.End)
            {
                work.NextScore = MathF.Min(0f, row[request.Tokens[position + 1 - request.Position]] - logSumExp);
                if (position + 1 >= work.FirstScore)
                    reply.AddScore(work.NextScore);
            }
            if (position < work.End - 1 - request.Drafts)
                continue;
            _choice.List(request, row, max, logSumExp, reply.AddDistribution());
            // The row only gives the next token's score, which a streaming expert is not asked for.
            if (position < work.End - 1 || request.Credit > 0)
                continue;
            sequence.KeepRow(row, position, logSumExp);
        }
        drafter?.OnDecoded(work, batch);
        if (work.Next < work.End)
            return StepProgress.More;
        Continue(work);
        return StepProgress.Done;
    }

    /// <summary>Adds the guesses to a reply that has all its distributions. An end token is not told, so a stream ends before it.</summary>
    private void Continue(StepWork work)
    {
        if (drafter is not null && work.Request.Continuation > 1)
            drafter.Continue(work);
        else if (work.Request.Continuation > 0 && _choice.First(work, stopsAtWrongDraft: false) is var (_, token)
            && Vocabulary.llama_vocab_is_eog(model.Vocabulary, token) == 0)
            work.Reply.AddContinuation(token);
    }

    /// <summary>The answer of a stage that is not the last.</summary>
    private StepProgress PassOn(StepWork work, int wantedFrom)
    {
        for (var i = 0; i < work.BatchCount; i++)
        {
            var position = work.Next++;
            work.Sequence!.Append(work.Request.Tokens[position - work.Request.Position]);
            if (position >= wantedFrom && !work.Stage!.Write(position, context.Hidden(work.BatchStart + i)))
                return StepProgress.BadRow;
        }
        return work.Next == work.End ? StepProgress.Done : StepProgress.More;
    }
}
