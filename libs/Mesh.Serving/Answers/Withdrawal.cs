namespace Mesh.Serving.Answers;

/// <summary>
/// What a reader has to drop from the end of an answer, since an expert had brought it about that was found out. Characters are Unicode's, as text offsets count them.
/// </summary>
/// <param name="Characters">Of the text.</param>
/// <param name="ThoughtCharacters">Of the thought.</param>
/// <param name="Tokens">Of the listed ones, where log-probabilities or traces were asked for.</param>
/// <param name="Calls">Only those that change.</param>
public sealed record Withdrawal(int Characters, int ThoughtCharacters, int Tokens, IReadOnlyList<WithdrawnCall> Calls)
{
    public bool IsEmpty => this is { Characters: 0, ThoughtCharacters: 0, Tokens: 0, Calls.Count: 0 };
}

/// <param name="Characters">Of its arguments.</param>
/// <param name="IsWhole">There is no such call any more: the next one has its index.</param>
public readonly record struct WithdrawnCall(int Index, int Characters, bool IsWhole);
