using System.Runtime.InteropServices;
using Mesh.Governance.Canaries;

namespace Mesh.Features.Governance.Canary;

/// <summary>What one side made of a question: mean log-probabilities in nats a token, null where they are not known.</summary>
public readonly record struct SideScores(double? Own, double? Prompt);

/// <summary>The questions of one canary that both sides answer, and their differences. Safe for concurrent use.</summary>
public sealed class PairCounts(string proposal)
{
    /// <summary>They bound a canary's extra work, and the users' texts that are held in memory for it.</summary>
    public const int MaxQuestions = 200, MaxWaiting = 32;

    private readonly Lock _gate = new();
    private readonly HashSet<int> _taken = [];
    private Moments _own, _prompt;
    private int _waiting;

    public string Proposal => proposal;

    /// <summary>A question is taken once: the same difference again and again would look like certainty.</summary>
    /// <returns>True: <see cref="End"/> must follow.</returns>
    public bool TryTake(ReadOnlySpan<int> prompt)
    {
        var hash = new HashCode();
        hash.AddBytes(MemoryMarshal.AsBytes(prompt));
        lock (_gate)
        {
            if (_taken.Count >= MaxQuestions || _waiting >= MaxWaiting || !_taken.Add(hash.ToHashCode()))
                return false;
            _waiting++;
            return true;
        }
    }

    public void End(SideScores control, SideScores candidate)
    {
        lock (_gate)
        {
            _waiting--;
            if (candidate.Own - control.Own is { } own && double.IsFinite(own))
                _own = _own.With(own);
            if (candidate.Prompt - control.Prompt is { } known && double.IsFinite(known))
                _prompt = _prompt.With(known);
        }
    }

    public PairReport Read()
    {
        lock (_gate)
            return new(_own, _prompt, _waiting);
    }
}
