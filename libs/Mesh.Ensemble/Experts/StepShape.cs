namespace Mesh.Ensemble.Experts;

/// <summary>What an expert computed for one step.</summary>
/// <param name="Tokens">Those that it decoded, at least 1.</param>
/// <param name="Drafts">Of these tokens.</param>
/// <param name="Continuation">Tokens that it added. The first is free.</param>
internal readonly record struct StepShape(int Tokens, int Drafts, int Continuation)
{
    /// <summary>Where the step before had a rejected draft: its drafts, and how many of them were accepted. Else both are 0.</summary>
    public (int Drafts, int Accepted) Rejection { get; init; }

    /// <summary>Its draft model may have had to read earlier tokens first.</summary>
    public bool CatchesUp { get; init; }

    /// <inheritdoc cref="Contracts.Steps.StepReply.WasAhead"/>
    public bool WasAhead { get; init; }

    /// <summary>It may be the only step of its answer that measures the way.</summary>
    public bool BeginsStream { get; init; }
}
