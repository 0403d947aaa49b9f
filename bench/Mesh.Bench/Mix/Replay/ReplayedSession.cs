using System.Runtime.InteropServices;
using Mesh.Contracts.Steps;
using Mesh.Sampling;

namespace Mesh.Bench.Mix.Replay;

/// <summary>What a real model would have computed for a step.</summary>
/// <param name="From">The first position that it decodes.</param>
/// <param name="Decodes">Batches, one after the other.</param>
/// <param name="Rows">Tokens in all of them.</param>
internal readonly record struct StepCost(int From, int Decodes, int Rows);

/// <summary>Answers one session's steps from a recording, by the rules of LlamaExpert's StepAdmission and StepAnswer. One step at a time.</summary>
internal sealed class ReplayedSession(Recording recording, IReadOnlySet<int> endTokens)
{
    private readonly List<int> _text = [];
    private readonly List<bool> _isScored = [];
    private readonly SparseDistribution _rounded = new();
    private readonly Mixture _mixture = new(0);
    private byte[] _settings = [];
    private DrawForecast? _forecast;

    /// <summary>The position whose row of logits is kept, to score the next token.</summary>
    private int _keptRow = -1;

    public ReadOnlySpan<int> Text => CollectionsMarshal.AsSpan(_text);

    public StepCost Answer(StepRequest request, StepReply reply)
    {
        reply.Reset(request.Session, request.Turn);
        if (request.Position > _text.Count)
        {
            (reply.Status, reply.NeedFrom) = (StepStatus.NeedFrom, _text.Count);
            return new(_text.Count, 0, 0);
        }
        var (start, end) = (request.Position, request.Position + request.TokenCount);
        var held = start + Text[start..].CommonPrefixLength(request.Tokens);
        var scoresFirst = start > 0 && (_keptRow == start - 1 || (start < held && _isScored[start]));
        var unscored = Math.Max(end - request.Scores, start + 1);
        while (unscored < held && _isScored[unscored])
            unscored++;
        var firstRow = Math.Min(unscored, end - request.Drafts) - 1;
        var from = Math.Min(held, firstRow);
        var isFromScored = from == start ? scoresFirst : from < held && _isScored[from];
        Cut(from);
        for (var position = from; position < end; position++)
            Append(request.Tokens[position - start], isScored: position == from ? isFromScored : position > firstRow);
        if (request.Credit == 0)
            _keptRow = end - 1;
        for (var position = Math.Max(end - request.Scores, scoresFirst ? start : start + 1); position < end; position++)
            reply.AddScore(recording.ScoreOf(Text[..(position + 1)]));
        for (var length = end - request.Drafts; length <= end; length++)
            reply.AddDistribution().CopyFrom(recording.After(Text[..length]));
        if (request.Continuation > 0 && Guess(request) is { } token)
            reply.AddContinuation(token);
        return new(from, Decodes: 1, Rows: end - from);
    }

    /// <summary>Forgets the tokens from this position on.</summary>
    public void Cut(int length)
    {
        CollectionsMarshal.SetCount(_text, length);
        CollectionsMarshal.SetCount(_isScored, length);
        if (_keptRow >= length)
            _keptRow = -1;
    }

    private void Append(int token, bool isScored)
    {
        _text.Add(token);
        _isScored.Add(isScored);
    }

    /// <summary>The token that the router would draw behind the text if this expert answered alone. An end token is not guessed.</summary>
    private int? Guess(StepRequest request)
    {
        if (request.Sampling.Settings is { IsEmpty: false } settings && !settings.SequenceEqual(_settings))
            _forecast = new(DrawSettings.Read(_settings = settings.ToArray())!);
        _forecast?.GoTo(Text, mirostatLimit: null);
        SparseCodec.Round(recording.After(Text), _rounded);
        return _forecast?.Draw(_rounded, _mixture) is { } token && !endTokens.Contains(token) ? token : null;
    }
}
