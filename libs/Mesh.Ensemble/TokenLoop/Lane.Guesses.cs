using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

// How the drafts and the guess of an expert's last step compare with the tokens that were drawn since.
internal sealed partial class Lane
{
    /// <summary>Of its reply's distributions, the one for the token that is being drawn. It is above 0 behind drafts that were right.</summary>
    public int Place { get; private set; }

    public SparseDistribution Distribution => Reply.Distributions[Place];

    /// <summary>How often its own draw was the token that was drawn.</summary>
    public Acceptance Guesses { get; private set; } = null!;

    /// <summary>Where its question replaces wrong drafts or guesses, see <see cref="StepShape.Rejection"/>.</summary>
    public (int Drafts, int Accepted) Rejection { get; set; }

    /// <summary>The newest token was its next draft, so its last reply has the next token's distribution too.</summary>
    public bool HasNext => _isUnsettled && KnowsWindow && Place < Request.Drafts && _text.Count == FirstDraft + Place + 1
        && Request.Tokens[^(Request.Drafts - Place)] == _text.Last;

    /// <summary>It guessed the newest token, and is computing the next distribution or has done so. Valid after <see cref="Settle"/>.</summary>
    public bool IsAhead => State != LaneState.Asked && KnowsWindow && Held == Request.Position + Request.TokenCount && Held == _text.Count - 1
        && Reply.Credit > 0 && Reply.NextToken == _text.Last;

    /// <summary>It can take drafts and guesses back without reading the answer again.</summary>
    public bool TakesBack => Peer.Card is { IsRecurrent: false } or { RollsBack: true };

    private int FirstDraft => Request.Position + Request.TokenCount - Request.Drafts;

    /// <summary>Compares what the expert holds with the text that was chosen since: drafts may have been rejected, the window may have slid.</summary>
    public void Settle()
    {
        if (!KnowsWindow)
        {
            Held = Math.Min(Held, _text.Anchor);
            Foresight.Forget(_text.Count - 1);
        }
        if (!_isUnsettled)
            return;
        // Drafts that it did not vote behind are sent again, with the tokens that it has to score.
        var agreed = Math.Min(_text.AgreesUpTo(Request.Position, Request.Tokens), FirstDraft + Place);
        _isUnsettled = HasNext;
        Held = KnowsWindow ? agreed : Math.Min(agreed, _text.Anchor);
    }

    /// <summary>Answers from its last reply, which <see cref="HasNext"/>.</summary>
    public void GoOn(long round) => (State, Round, Place, _due) = (LaneState.Answered, round, Place + 1, 0);
}
