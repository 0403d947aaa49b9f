using System.Diagnostics;

namespace Mesh.Inference.Threads;

/// <summary>
/// How many threads the next decode gets: an even share of the cores among the loops that compute at the same time, fewer where that is faster. Threads of one decode wait for each other spinning,
/// so two loops with all cores each would take a hundred times as long as one after the other.
/// </summary>
/// <param name="most">Threads at hand.</param>
/// <param name="isFixed">So many were asked for.</param>
/// <param name="fastShare">Null: <see cref="FastCores.Share"/>.</param>
internal sealed class ThreadChoice(int most, bool isFixed, CoreTable.Place place, double? fastShare = null)
{
    /// <summary>A few tokens and a prompt are different work: what is best for one need not be for the other.</summary>
    private const int FewTokens = 4;

    /// <summary>A decode whose process got less than this share of its threads' time was kept from the cores.</summary>
    private const double FairShare = 0.8;

    private const double MinRestSeconds = 1;

    private readonly ThreadTrial _few = new(fastShare ?? FastCores.Share), _many = new(fastShare ?? FastCores.Share);
    private float _others;
    private int _threads;
    private TimeSpan _usedBefore;
    private long _ended = Stopwatch.GetTimestamp();

    /// <summary>A decode begins.</summary>
    /// <returns>Its threads, and how long it may take with them; zero is no limit.</returns>
    public (int Threads, TimeSpan Limit) Begin(int tokens)
    {
        place.Begin();
        if (most == 1 || isFixed)
            return (most, TimeSpan.Zero);
        if (Stopwatch.GetElapsedTime(_ended).TotalSeconds is > MinRestSeconds and var rest)
        {
            _few.Rest(rest);
            _many.Rest(rest);
        }
        var others = place.Others();
        // Who computed at the same time the last few times will do so again, also after a pause.
        _others = others >= _others ? others : (others + _others) / 2;
        var trial = TrialOf(tokens);
        var threads = trial.Choose(Math.Max(1, most / (1 + (int)MathF.Round(_others))), tokens);
        (_threads, _usedBefore) = (threads, Environment.CpuUsage.TotalTime);
        return (threads, threads > 1 ? trial.LimitOf(tokens) : TimeSpan.Zero);
    }

    /// <param name="isLate">It was ended at its limit.</param>
    public void End(int tokens, TimeSpan took, bool isLate)
    {
        place.End();
        if (most == 1 || isFixed)
            return;
        _ended = Stopwatch.GetTimestamp();
        if (isLate)
            TrialOf(tokens).Fail();
        else
            TrialOf(tokens).Learn(tokens, took.TotalSeconds, wasCrowded: Environment.CpuUsage.TotalTime - _usedBefore < took * _threads * FairShare);
    }

    private ThreadTrial TrialOf(int tokens) => tokens < FewTokens ? _few : _many;
}
