namespace Mesh.Evaluation.Contests;

/// <summary>One answer of a running mesh.</summary>
/// <param name="Asked">Experts asked, summed over the tokens: the passes that it took.</param>
/// <param name="Mixed">Tokens for which more than one expert was asked.</param>
/// <param name="Likelihood">Mean log-probability of a token, in nats.</param>
/// <param name="Leader">The expert with the most weight over all tokens.</param>
public sealed record Reply(string Text, int Tokens, int Asked = 0, int Mixed = 0, double Likelihood = double.MinValue, string? Leader = null)
{
    /// <summary>The experts that had weight in a token.</summary>
    public string[] Writers { get; init; } = [];

    /// <summary>It was stopped because it was right already. Only its text is known then.</summary>
    public bool IsCut { get; init; }

    /// <summary>It ended at the token limit, so its last sentence is not its conclusion.</summary>
    public bool IsAtLimit { get; init; }

    /// <summary>Of <see cref="Tokens"/>. Only a member of a consensus has them counted.</summary>
    public int ThoughtTokens { get; init; }

    /// <summary>Why the request failed. The reply is empty then.</summary>
    public Exception? Failure { get; init; }
}

/// <param name="model">A model's name, or the ids of a mix joined by <see cref="MeshMembers.Plus"/>.</param>
/// <param name="attempt">0 is the answer at temperature 0. Any other is drawn, with this seed.</param>
/// <param name="isEnough">Stops the reply when its text so far is all that is needed. Null: the whole reply, with its figures.</param>
public delegate Task<Reply> Ask(string model, string question, int attempt, Predicate<string>? isEnough, CancellationToken cancellationToken);
