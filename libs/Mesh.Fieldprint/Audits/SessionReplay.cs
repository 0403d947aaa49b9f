using Mesh.Contracts.Steps;
using Mesh.Fieldprint.Records;

namespace Mesh.Fieldprint.Audits;

/// <summary>
/// What one expert was asked and answered in one session, in the order in which an equal model reads it best: as text, not as it was drawn.
/// <para>
/// A session whose window never slid is one segment. When it slides, other tokens stand at the old positions, and what follows is a segment of its own.
/// </para>
/// <para>
/// Answers about drafts that the next step replaced are left out. That is safe: no token was drawn from them, and when the expert gave them it did not know yet which drafts would
/// stay. So are steps that ended otherwise than <see cref="StepStatus.Ok"/>, or with a reply that does not fit the request: nothing in them was used.
/// </para>
/// </summary>
public sealed class SessionReplay
{
    /// <summary>Most steps of one session; more are refused.</summary>
    public const int MostSteps = StepLimits.Tokens;

    /// <summary>Most tokens in all requests of one session, so that a record cannot cost more than a long session does.</summary>
    public const int MostTokens = 8 * StepLimits.Tokens;

    /// <summary>Most distributions in one session: 64 MiB of them.</summary>
    public const int MostDistributions = 1 << 15;

    private readonly List<ReplaySegment> _segments = [];
    private readonly List<ReplayToken> _text = [];

    /// <summary>Where the segment under way begins, where the last step's drafts do, and the tokens in all requests.</summary>
    private int _start, _drafts, _asked;

    private SessionReplay()
    {
    }

    public IReadOnlyList<ReplaySegment> Segments => _segments;

    /// <summary>Tokens that an equal model must hold at once to read it.</summary>
    public int Length => _segments.Select(segment => segment.Position + segment.Tokens.Count).DefaultIfEmpty().Max();

    /// <summary>Distributions that the expert gave, those about replaced drafts included.</summary>
    public int Distributions { get; private set; }

    /// <summary>The narrowest scope of its steps.</summary>
    public CacheScope Scope { get; private set; }

    /// <param name="steps">Of one session at one expert, in the order in which the expert answered.</param>
    /// <exception cref="InvalidDataException">A step is malformed or does not follow from those before it, or there are too many; the message says which and why.</exception>
    public static SessionReplay Read(IReadOnlyList<Exchange> steps)
    {
        if (steps.Count > MostSteps)
            throw new InvalidDataException($"The session has {steps.Count} steps; at most {MostSteps} are read.");
        var replay = new SessionReplay();
        var (request, reply, session) = (new StepRequest(), new StepReply(), (SessionId?)null);
        for (var i = 0; i < steps.Count; i++)
        {
            var fault = Decode(steps[i], request, reply);
            if (fault is null && request.Session != (session ??= request.Session))
                fault = "it belongs to another session";
            if (fault is null && WasUsed(request, reply))
                fault = replay.Add(request, reply);
            if (fault is not null)
                throw new InvalidDataException($"Step {i + 1} of {steps.Count} cannot be replayed: {fault}.");
        }
        replay.EndSegment();
        return replay;
    }

    private static string? Decode(Exchange step, StepRequest request, StepReply reply)
    {
        var asked = step.Request.Span;
        var answered = step.Reply.Span;
        if (!StepCodec.TryRead(ref asked, request, out var error) || !StepCodec.TryRead(ref answered, reply, out error))
            return error!.TrimEnd('.');
        return asked.IsEmpty && answered.IsEmpty ? null : "it has trailing bytes";
    }

    /// <summary>A router drops a reply that does not fit its request.</summary>
    private static bool WasUsed(StepRequest request, StepReply reply) =>
        reply.Status == StepStatus.Ok && (reply.Session, reply.Turn) == (request.Session, request.Turn)
        && reply.DistributionCount == request.Drafts + 1 && reply.ScoreCount <= request.Scores;

    /// <returns>What is wrong with the step, or null.</returns>
    private string? Add(StepRequest request, StepReply reply)
    {
        var end = request.Position + request.TokenCount;
        if (request.Position > _text.Count)
            return $"it begins at position {request.Position}, and only {_text.Count} tokens are known";
        if (end > StepLimits.Tokens || (_asked += request.TokenCount) > MostTokens)
            return $"the session is too long; at most {StepLimits.Tokens} tokens at once and {MostTokens} in all are read";
        if ((Distributions += reply.DistributionCount) > MostDistributions)
            return $"the session has too many answers; at most {MostDistributions} are read";
        if (request.Scope.PublicLength < Scope.PublicLength)
            Scope = request.Scope;
        Cut(request);
        for (var i = _text.Count - request.Position; i < request.TokenCount; i++)
            _text.Add(new(request.Tokens[i]));
        _drafts = end - request.Drafts;
        for (var i = 0; i < reply.DistributionCount; i++)
            _text[_drafts - 1 + i].Add(reply.Distributions[i]);
        for (var i = 0; i < reply.ScoreCount; i++)
            _text[end - reply.ScoreCount + i].Add(reply.Scores[i]);
        _start = Math.Min(_start, Math.Min(_drafts - 1, end - reply.ScoreCount));
        return null;
    }

    /// <summary>Has the text end where the request goes another way.</summary>
    private void Cut(StepRequest request)
    {
        var agreed = request.Position;
        while (agreed < _text.Count && agreed - request.Position < request.TokenCount && _text[agreed].Id == request.Tokens[agreed - request.Position])
            agreed++;
        if (agreed == _text.Count)
            return;
        // Only drafts are ever replaced, unless the window has slid.
        if (agreed < _drafts)
            EndSegment();
        _text.RemoveRange(agreed, _text.Count - agreed);
        _start = Math.Min(_start, agreed);
    }

    private void EndSegment()
    {
        if (_start == _text.Count)
            return;
        _segments.Add(new(_start, _text[_start..]));
        // The next segment may begin with some of these tokens; what was said of them stays here.
        for (var i = _start; i < _text.Count; i++)
            _text[i] = new(_text[i].Id);
        _start = _text.Count;
    }
}
