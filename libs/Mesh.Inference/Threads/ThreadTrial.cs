using System.Numerics;

namespace Mesh.Inference.Threads;

/// <summary>
/// Tries now and then whether half or twice the threads do better, and keeps what does. With all of them a decode is slower where another program wants a core, or where two threads share one.
/// One thread is tried in place of two only while they are kept from their cores: else it is never faster, and the trial is time lost.
/// </summary>
/// <param name="fastShare">See <see cref="FastCores.Share"/>. Below 1 it begins with that share of the threads, and the next step up is all of them.</param>
internal sealed class ThreadTrial(double fastShare = 1)
{
    private const int Classes = 16;       // of batches, by the logarithm of their tokens
    private const int Decodes = 3;        // of a trial
    private const double Often = 1 / 16.0, Rarely = 1 / 512.0;   // of the time, for trials: less and less while they change nothing
    private const double Soon = 1 / 4.0;  // the same, after a step down on crowded cores: what crowds them is mostly short, as in a start
    private const double Worth = 0.95;    // of the time so far
    private const double Slow = 1.5;      // times the mean: as many such decodes in a row as a trial has begin one
    private const double Lost = 2;        // times the mean: a trial ends at once
    private const double Weight = 1 / 8.0;
    private const int Patience = 8;
    private const int LongestPause = 512; // decodes
    private static readonly TimeSpan LeastPatience = TimeSpan.FromMilliseconds(50);

    /// <summary>Seconds of a decode by class, as of the class's smallest batch: with the threads of now, 0 where unknown. And the last one's own, with any.</summary>
    private readonly double[] _means = new double[Classes], _last = new double[Classes];

    private int _share, _level = fastShare < 1 ? 1 : 0, _tried, _left, _slow, _single, _pause = Decodes;
    private double _budget = Often, _spent, _ratio, _crowded, _latest;
    private bool _more, _beganCrowded;

    private bool IsCrowded => _crowded > 0.5;

    /// <param name="share">The most threads that are due.</param>
    public int Choose(int share, int tokens)
    {
        if (share != _share)
        {
            // Another number of threads takes another time.
            (_share, _left) = (share, 0);
            Array.Clear(_means);
        }
        if (_single > 0 || share == 1)
            return 1;
        if (_left == 0 && _means[ClassOf(tokens)] is > 0 and var mean && _spent * _budget >= Decodes * mean)
            Begin();
        return ThreadsAt(_left > 0 ? _tried : _level);
    }

    /// <summary>How long a batch may take with several threads before it is better begun anew with one; zero where nothing is known.</summary>
    public TimeSpan LimitOf(int tokens)
    {
        for (var (known, times) = (ClassOf(tokens), 1); known >= 0; known--, times *= 2)
            if (_last[known] > 0)
                return Patience * times * TimeSpan.FromSeconds(_last[known]) + LeastPatience;
        return TimeSpan.Zero;
    }

    /// <summary>A batch reached its limit: the next few get one thread.</summary>
    public void Fail()
    {
        (_left, _single) = (0, _pause);
        _pause = Math.Min(2 * _pause, LongestPause);
    }

    /// <summary>What took its cores may have ended during a pause. So where it has given up threads, the pause counts like decodes.</summary>
    public void Rest(double seconds)
    {
        if (_single > 0)
            _single = (int)Math.Max(0, _single - seconds / _latest);
        if (_level > (fastShare < 1 ? 1 : 0))
            (_spent, _more) = (_spent + seconds, true);
    }

    /// <param name="wasCrowded">Its threads did not have their cores all the time.</param>
    public void Learn(int tokens, double seconds, bool wasCrowded = true)
    {
        var known = ClassOf(tokens);
        _last[known] = _latest = seconds;
        _spent += seconds;
        var wasFree = !IsCrowded;
        _crowded += ((wasCrowded ? 1 : 0) - _crowded) * 2 * Weight;
        if (known > 1)
            seconds *= (double)(1 << known) / tokens;
        if (_single > 0)
        {
            _single--;
            return;
        }
        ref var mean = ref _means[known];
        if (_left > 0)
        {
            Compare(mean > 0 ? seconds / mean : 1);
            return;
        }
        _pause = Math.Max(Decodes, _pause - 1);
        _slow = mean > 0 && seconds > Slow * mean ? _slow + 1 : 0;
        // Where the cores are crowded from the first decode on, none is slower than the mean, yet each may take twenty times too long.
        if (_slow == Decodes || (wasFree && IsCrowded))
            (_slow, _spent, _budget, _more) = (0, double.PositiveInfinity, Often, false);
        mean = mean == 0 ? seconds : mean + (seconds - mean) * Weight;
    }

    private void Begin()
    {
        (_spent, _beganCrowded) = (0, IsCrowded);
        var (canMore, canLess) = (_level > 0, ThreadsAt(_level) > (IsCrowded ? 1 : 3));
        _tried = canMore && (_more || !canLess) ? _level - 1 : _level + 1;
        (_left, _ratio) = (canMore || canLess ? Decodes : 0, 0);
    }

    private void Compare(double ratio)
    {
        _ratio += ratio;
        if (--_left > 0 && ratio < Lost)
            return;
        var isBetter = _left == 0 && _ratio / Decodes < Worth;
        (_left, _spent) = (0, 0);
        var givesWay = isBetter && _tried > _level && _beganCrowded;
        _more = givesWay || isBetter == _tried < _level;
        _budget = givesWay ? Soon : isBetter ? Often : Math.Max(_budget / 2, Rarely);
        if (!isBetter)
            return;
        _level = _tried;
        Array.Clear(_means);
    }

    private int ThreadsAt(int level) => Math.Max(1, level > 0 && fastShare < 1 ? (int)Math.Round(_share * fastShare) >> (level - 1) : _share >> level);

    private static int ClassOf(int tokens) => Math.Min(Classes - 1, BitOperations.Log2((uint)tokens));
}
