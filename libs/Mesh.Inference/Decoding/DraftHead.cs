using Mesh.Contracts.Steps;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Drafts with a model's own head (multi-token prediction, as in DeepSeek-V3). The head guesses the next token from a token and the hidden
/// state before it. Until a step asks for a continuation, the states are only copied, and the head computes nothing.
/// </summary>
internal sealed class DraftHead(HeadModel model, DecodeContext context, ModelPlan plan) : IDrafter
{
    private readonly RowRing _rows = new(model.Plan.Rows, plan.Facts.Embedding);
    private readonly HeadText?[] _texts = new HeadText?[plan.Sequences];
    private readonly BatchBuffer _batch = new(HeadPlan.BatchTokens);
    private readonly float[] _input = GC.AllocateArray<float>(HeadPlan.BatchTokens * plan.Facts.Embedding, pinned: true);
    private readonly DraftChoice _choice = new();
    private readonly SparseDistribution _listed = new();
    private ContextHandle _head = null!;
    private long _uses;

    private int Width => plan.Facts.Embedding;

    private bool SharesCache => model.Plan.SharesCache;

    public void OnDecoded(StepWork work, BatchBuffer batch)
    {
        var sequence = work.Sequence!;
        var (text, start) = (_texts[sequence.Id] ??= new(), sequence.Length - work.BatchCount);
        text.Follow(sequence.Tokens[..start], sequence.Scope);
        for (var i = 0; i < work.BatchCount; i++)
        {
            var hasRow = context.Handle.Head is not null && batch.Image is null && (!SharesCache || batch.HasOutput(work.BatchStart + i));
            text.Add(sequence.Tokens[start + i], _rows.Add(hasRow ? HeadRows.Of(context.Handle, work.BatchStart + i, Width) : []));
        }
    }

    public void Continue(StepWork work)
    {
        if (_choice.First(work) is not var (position, token))
            return;
        work.Reply.AddContinuation(token);
        var sequence = work.Sequence!;
        var text = _texts[sequence.Id] ??= new();
        text.Follow(sequence.Tokens, sequence.Scope);
        if (position >= plan.ContextLength || !_rows.Has(text.RowAt(position - 1)) || !FindHead())
            return;
        context.Place.Begin();
        try
        {
            if (SharesCache)
                DraftFromModelsCache(work, text, position, token);
            else if (CatchUp(sequence, text, position, token))
                Draft(work, text, position, token);
        }
        finally
        {
            context.Place.End();
        }
    }

    public void Dispose() => _batch.Dispose();

    /// <summary>A context that has grown or was renewed comes with an empty head.</summary>
    private bool FindHead()
    {
        if (context.Handle.Head is not { HasFailed: false } head)
            return false;
        if (head != _head)
            foreach (var text in _texts)
                text?.OnCleared();
        _head = head;
        return true;
    }

    /// <summary>llama.cpp drafts only at a sequence's end. The rejected drafts are hidden, not cut: the router may yet accept them.</summary>
    private void DraftFromModelsCache(StepWork work, HeadText text, int position, int token)
    {
        var (id, hides) = (work.Sequence!.Id, position < work.Sequence.Length);
        if (hides)
            context.Hide(id, position);
        try
        {
            Draft(work, text, position, token);
        }
        finally
        {
            if (hides)
                context.Unhide(id);
        }
    }

    /// <summary>Reads what the head lacks before the token. Its cache can have no gap, so it begins anew after a missing state.</summary>
    private bool CatchUp(Sequence sequence, HeadText text, int position, int token)
    {
        var (id, unread, from) = (sequence.Id, text.FirstUnread(position), position);
        while (from > unread && (from == 1 || _rows.Has(text.RowAt(from - 2))))
            from--;
        _head.Remove(id, from == unread ? from : 0);
        if (position > HeadPlan.Window)
            _head.Remove(id, 0, position - HeadPlan.Window);
        text.OnRead(position, token, ++_uses);
        while (from < position)
        {
            for (_batch.Clear(); from < position && _batch.Count < _batch.Capacity; from++)
                Add(sequence.Tokens[from], from > 0 ? _rows[text.RowAt(from - 1)] : [], from, id, output: false);
            if (!Decode(id))
                return false;
        }
        return true;
    }

    /// <summary>Each token is decoded alone: of a longer batch, llama.cpp returns the head's first state in place of the output's.</summary>
    private void Draft(StepWork work, HeadText text, int position, int token)
    {
        var (request, reply, id) = (work.Request, work.Reply, work.Sequence!.Id);
        var row = _rows[text.RowAt(position - 1)];
        for (var at = position; reply.ContinuationCount < request.Continuation; at++)
        {
            _batch.Clear();
            Add(token, row, SharesCache ? position : at, id, output: true);
            if (!Decode(id) || !_choice.TryList(request, _head.Logits(0, plan.Facts.Vocabulary), _listed)
                || _choice.Next(work, _listed) is not { } next)
                return;
            reply.AddContinuation(token = next);
            row = HeadRows.Of(_head, 0, Width);
        }
    }

    /// <param name="row">Empty for zeros.</param>
    private void Add(int token, ReadOnlySpan<float> row, int position, int sequence, bool output)
    {
        var input = _input.AsSpan(_batch.Count * Width, Width);
        row.CopyTo(input);
        input[row.Length..].Clear();
        _batch.Add(token, position, sequence, output);
    }

    private bool Decode(int sequence)
    {
        _batch.AddRows(_input);
        var result = _head.Decode(_batch.Native);
        while (result == DecodeResult.NoRoom && OldestBeside(sequence) is { } other)
        {
            Clear(other);
            result = _head.Decode(_batch.Native);
        }
        if (_head.HasFailed)
            model.OnLost("A decode of the head failed.");
        else if (result != DecodeResult.Ok && !SharesCache)
            Clear(sequence);
        return result == DecodeResult.Ok;
    }

    private int? OldestBeside(int sequence)
    {
        var (oldest, least) = ((int?)null, long.MaxValue);
        for (var other = 0; other < _texts.Length; other++)
            if (other != sequence && _texts[other] is { LastUse: > 0 and var use } && use < least)
                (oldest, least) = (other, use);
        return oldest;
    }

    private void Clear(int sequence)
    {
        _head.Remove(sequence, 0);
        _texts[sequence]!.OnCleared();
    }
}
