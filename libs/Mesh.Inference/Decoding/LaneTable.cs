using System.Collections.Concurrent;
using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

/// <summary>Which lane a session is on: the one with the fewest sessions when it begins. Safe for concurrent use.</summary>
internal sealed class LaneTable(int lanes)
{
    /// <summary>Sessions whose router never said goodbye must not fill the memory. One that is forgotten begins anew: a step says what it lacks.</summary>
    private const int MostSessions = 4096;

    private readonly ConcurrentDictionary<SessionId, (int Lane, bool IsBackground)> _lanes = [];
    private readonly int[] _counts = new int[lanes], _people = new int[lanes];
    private readonly Lock _gate = new();

    /// <param name="begins">The step brings the session's first tokens; an unknown session that does not begin belongs nowhere, so lane 0 asks for them.</param>
    /// <param name="isBackground">It does not send a person to another lane, which would lack their conversation.</param>
    public int LaneOf(SessionId session, bool begins, bool isBackground = false) =>
        lanes == 1 ? 0 : _lanes.TryGetValue(session, out var known) ? known.Lane : begins ? Add(session, isBackground) : 0;

    /// <summary>The lane that a session which has ended was on; -1 when it is on none.</summary>
    public int Remove(SessionId session)
    {
        if (lanes == 1)
            return 0;
        lock (_gate)
        {
            if (!_lanes.TryRemove(session, out var known))
                return -1;
            _counts[known.Lane]--;
            _people[known.Lane] -= known.IsBackground ? 0 : 1;
            return known.Lane;
        }
    }

    private int Add(SessionId session, bool isBackground)
    {
        lock (_gate)
        {
            if (_lanes.TryGetValue(session, out var known))
                return known.Lane;
            if (_lanes.Count == MostSessions)
            {
                _lanes.Clear();
                Array.Clear(_counts);
                Array.Clear(_people);
            }
            var (lane, counts) = (0, isBackground ? _counts : _people);
            for (var i = 1; i < lanes; i++)
                if (counts[i] < counts[lane])
                    lane = i;
            _counts[lane]++;
            _people[lane] += isBackground ? 0 : 1;
            _lanes[session] = (lane, isBackground);
            return lane;
        }
    }
}
