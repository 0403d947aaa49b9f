using System.Runtime.InteropServices;
using Mesh.Contracts.Steps;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.Threads;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Decoding;

/// <summary>
/// A small relative of an expert's model that writes its continuations (Leviathan, Kalman and Matias, ICML 2023). It runs on the lane's own thread, between two decodes, and has
/// a sequence for each of the lane's. Whatever goes wrong here only makes a continuation shorter.
/// </summary>
internal sealed class DraftModel : IDrafter
{
    /// <summary>Of a long prompt it reads so many tokens with each step, because the lane's other sessions wait meanwhile.</summary>
    /// <remarks>The router asks for more only while it has time to spare, so one piece must not take long.</remarks>
    private const int CatchUpOnCpu = 32, CatchUpOnGpu = 512;

    private readonly DecodeContext _context;
    private readonly DecodeFaults _faults;
    private readonly BatchBuffer _batch;
    private readonly DraftChoice _choice = new();
    private readonly SparseDistribution _listed = new();
    private readonly List<int>[] _held;
    private readonly CacheScope[] _scopes;
    private readonly List<int> _text = [];
    private readonly int _vocabulary, _targetVocabulary, _contextLength;

    /// <param name="place">The lane's: both models take turns on the same cores.</param>
    public DraftModel(LlamaModel model, int targetVocabulary, CoreTable.Place place, DecodeFaults faults, ILogger logger)
    {
        _faults = faults;
        _context = new(model.Weights, model.Spec, model.Plan, model.Options, new(), logger, place);
        _batch = new(Math.Min(model.Card.Offload is { IsWhole: true } ? CatchUpOnGpu : CatchUpOnCpu, _context.BatchTokens));
        _held = [.. Enumerable.Range(0, model.Plan.Sequences).Select(_ => new List<int>())];
        _scopes = new CacheScope[_held.Length];
        (_vocabulary, _targetVocabulary, _contextLength) = (Vocabulary.llama_vocab_n_tokens(model.Weights.Vocabulary), targetVocabulary, model.Plan.ContextLength);
    }

    public void Continue(StepWork work)
    {
        var (request, reply) = (work.Request, work.Reply);
        var tokens = work.Sequence!.Tokens;
        if (_choice.First(work) is not var (position, token))
            return;
        reply.AddContinuation(token);

        _text.Clear();
        _text.AddRange(tokens[..position]);
        _text.Add(token);
        var sequence = work.Sequence.Id % _held.Length;
        while (reply.ContinuationCount < request.Continuation && _text.Count <= _contextLength
            && Read(sequence, work, isFirst: reply.ContinuationCount == 1)
            && _choice.TryList(request, _context.Logits(_batch.Count - 1, Math.Min(_vocabulary, _targetVocabulary)), _listed)
            && _choice.Next(work, _listed) is { } next)
        {
            reply.AddContinuation(next);
            _text.Add(next);
        }
    }

    public void Dispose()
    {
        _context.Dispose();
        _batch.Dispose();
    }

    /// <summary>Decodes what the sequence lacks of the text. True: the logits after the text are there.</summary>
    private bool Read(int sequence, StepWork work, bool isFirst)
    {
        var (scope, verified) = (work.Request.Scope, work.End - work.Request.Drafts);
        if (_context.HasFailed)
        {
            Array.ForEach(_held, tokens => tokens.Clear());
            if (!_faults.TryRenew(this, _context.Renew))
                return false;
        }
        while (sequence >= _context.Sequences)
            if (!_context.Grow(_context.Cells, _context.Growth.MoreSequences()))
                return false;
        var held = _held[sequence];
        var from = Math.Min(CollectionsMarshal.AsSpan(held).CommonPrefixLength(CollectionsMarshal.AsSpan(_text)), _text.Count - 1);
        // A recurrent state is saved where a batch begins, and the router may still replace all that it has not verified.
        if (isFirst && _context.Memory.IsRecurrent && from < held.Count)
            from = Math.Min(from, verified);
        from = Cut(sequence, Math.Min(from, scope.SharedWith(_scopes[sequence])));
        _scopes[sequence] = scope;
        _context.ExpectDrafts(sequence, verified);

        var to = Math.Min(_text.Count, from + _batch.Capacity);
        _batch.Clear();
        // A padded vocabulary may be shorter than the expert's, and it sees no images. A wrong token only makes a poor draft.
        for (var position = from; position < to; position++)
            _batch.Add(Math.Clamp(_text[position], 0, _vocabulary - 1), position, _context.NumberOf(sequence), output: position == _text.Count - 1);
        var result = _context.Decode(_batch, works: 1, sequence);
        if (result == DecodeResult.Ok)
        {
            held.AddRange(CollectionsMarshal.AsSpan(_text)[from..to]);
            return to == _text.Count;
        }
        Cut(sequence, from);
        if (result == DecodeResult.NoRoom && !_context.Grow(_context.Growth.CellsFor(_context.Cells + _batch.Count), _context.Sequences))
            for (var other = 0; other < _context.Sequences; other++)
                if (other != sequence)
                    Cut(other, 0);
        return false;
    }

    /// <returns>The tokens that are left: none where the window before that place is gone.</returns>
    private int Cut(int sequence, int length)
    {
        if (!_context.TryCut(sequence, _held[sequence].Count, length))
        {
            _context.Clear(sequence);
            length = 0;
        }
        CollectionsMarshal.SetCount(_held[sequence], length);
        return length;
    }
}
