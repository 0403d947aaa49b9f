using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

/// <summary>Decides what a step needs: which sequence, from which position on it must be decoded, and which rows are wanted.</summary>
internal sealed class StepAdmission(SequenceTable sequences, int contextLength)
{
    /// <summary>A new prompt is scored this many tokens further back than it needs, for the next one behind the same system text, which may be shorter.</summary>
    private const int ScoreMargin = 32;

    /// <summary>Ok: <paramref name="work"/> is planned and its sequence busy. Null: an earlier step of the session is still under way, or what its prompt begins with comes from disk. Else the refusal.</summary>
    public StepStatus? Admit(StepWork work, bool acceptNewSessions)
    {
        var request = work.Request;
        var reply = work.Reply;
        var end = request.Position + request.TokenCount;
        if (end > contextLength)
            return StepStatus.ContextFull;
        var firstRow = end - 1 - Math.Max(request.Drafts, request.Scores);
        var sequence = sequences.Find(request.Session);
        if (sequence is { IsBusy: true })
            return null;
        // A session that was evicted begins again, with what the store has of it.
        if (sequence is { Length: 0 } && request.Position == 0 && acceptNewSessions && sequences.SharesPrefixes)
        {
            sequences.Release(request.Session);
            sequence = null;
        }
        if (sequence is null && request.Position == 0)
        {
            if (!acceptNewSessions)
                return StepStatus.Refused;
            if (!sequences.Prepare(work))
                return null;
            sequence = sequences.Allocate(request, work.DiskWait);
            if (sequence is null)
                return StepStatus.Busy;
            sequence.Inherited = sequence.Length;
        }
        if (sequence is null || sequence.Length < request.Position)
            return NeedFrom(reply, sequence is null ? 0 : ImageCells.WholeLength(sequence.Tokens));
        // A new session's sequence may still hold another owner's text, which is cut off here.
        var usable = Math.Max(request.Position, sequence.Scope.SharedWith(request.Scope));
        sequence.Scope = request.Scope;
        Plan(work, sequence, usable);
        sequences.Rewinder.Resume(sequence, work.Next);
        if (usable < CacheScope.Nowhere)
            sequence.ForgetRewound();
        // It had to go back to a checkpoint, or to its start.
        if (sequence.Length < request.Position)
            return NeedFrom(reply, sequence.Length);
        if (sequence.Length < work.Next)
            (work.Next, work.NextScore) = (sequence.Length, float.NaN);
        if (request.Position == 0)
        {
            reply.Cached = sequence.Inherited = Math.Min(sequence.Inherited, work.Next);
            sequences.Rewinder.PlanCheckpoints(sequence, request.Tokens[..^request.Drafts], work.Checkpoints);
        }
        sequence.HasDrafts = request.Drafts + request.Continuation > 0;
        work.Sequence = sequence;
        sequence.IsBusy = true;
        return StepStatus.Ok;
    }

    /// <summary>Answers the scores that the sequence knows, and says from where on it must be decoded.</summary>
    /// <param name="usable">The most tokens of the sequence that count as known.</param>
    private void Plan(StepWork work, Sequence sequence, int usable)
    {
        var (request, reply) = (work.Request, work.Reply);
        var (start, end) = (request.Position, request.Position + request.TokenCount);
        var held = Math.Min(usable, start + sequence.Tokens[start..].CommonPrefixLength(request.Tokens));
        // Hidden states are not kept. llama.cpp gives a token's state only if that token is an output.
        if (work.Stage?.WantedFrom is { } wanted)
        {
            (work.FirstRow, work.End, work.Next) = (0, end, Math.Min(held, wanted));
            return;
        }
        var first = start > 0 && sequence.RowPosition == start - 1 ? MathF.Min(0f, sequence.Row[request.Tokens[0]] - sequence.RowLogSumExp)
            : start < held ? sequence.Scores[start] : float.NaN;
        // Drafts and guesses were decoded one by one. Where rounding must not depend on them, the step gets the batch that it would have had without.
        if (start > 0 && work.Stage is null && !sequences.SharesPrefixes)
            held = start;

        var unscored = end - request.Scores;
        if (unscored == start)
        {
            unscored++;
            if (!float.IsNaN(first))
                reply.AddScore(first);
        }
        while (unscored < held && !float.IsNaN(sequence.Scores[unscored]))
            reply.AddScore(sequence.Scores[unscored++]);

        var firstRow = Math.Min(unscored, end - request.Drafts) - 1;
        if (start == 0 && request.Scores > 0 && sequences.SharesPrefixes)
            // A cached prefix that lacks scores gets all that a later prompt can ask for, so that it is read again only once.
            firstRow = Math.Min(firstRow, Math.Max(ImageCells.End(request.Tokens), unscored < held ? held - request.Scores - 1 : Math.Max(held, firstRow - ScoreMargin)));

        (work.FirstRow, work.FirstScore, work.End, work.Next) = (firstRow, unscored, end, Math.Min(held, firstRow));
        work.NextScore = work.Next == start ? first : work.Next < held ? sequence.Scores[work.Next] : float.NaN;
    }

    private static StepStatus NeedFrom(StepReply reply, int position)
    {
        reply.Reset(reply.Session, reply.Turn);
        reply.NeedFrom = position;
        return StepStatus.NeedFrom;
    }
}
