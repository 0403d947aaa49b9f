namespace Mesh.Ensemble.TokenLoop;

/// <summary>What an expert is to the round under way. <see cref="Lane.BeginRound"/> makes it a witness or nothing, <see cref="Lane.BecomeVoter"/> a voter.</summary>
internal enum RoundPart
{
    /// <summary>Its answer is not looked at in this round.</summary>
    None,
    /// <summary>Its answer counts as evidence and has no share in the token.</summary>
    Witness,
    /// <summary>Its answer is mixed, if it comes in time.</summary>
    Voter,
}

/// <summary>What the round has of an expert.</summary>
internal enum LaneState
{
    /// <summary>Nothing. Every round begins here, but for those who are still asked.</summary>
    Idle,
    /// <summary><see cref="Lane.Ask"/> has sent a question, and nobody has looked at its end. <see cref="Lane.Take"/> does, which leads to one of the others.</summary>
    Asked,
    /// <summary><see cref="Lane.Answer"/>: the reply is good and of this round.</summary>
    Answered,
    /// <summary><see cref="Lane.Drop"/>: there is no answer, and <see cref="Lane.Dropped"/> says why. It may be asked again.</summary>
    Dropped,
}
