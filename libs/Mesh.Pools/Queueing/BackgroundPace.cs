using Mesh.Contracts.Requests;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Pools.Queueing;

/// <summary>
/// Keeps the mesh's own work out of users' way. It has places of its own, <see cref="QueueLimits.BackgroundShare"/> as many as users, taken for one round at a time: while a
/// user's completion runs or waits none is given, but for what users' tokens have paid for. So it has at most its share, and does not starve.
/// </summary>
/// <param name="grown">Gives the limits of now; null: they are fixed.</param>
public sealed class BackgroundPace(QueueLimits limits, TimeProvider time, Func<QueueLimits>? grown = null) : IGenerationPace
{
    /// <summary>Tokens that are decoded together take less time than one after the other: so many more cost as much as one.</summary>
    private const int TokensAsOne = 8;

    private readonly Lock _gate = new();
    private readonly LinkedList<Place> _waiting = new();
    private readonly double _price = 1 / limits.BackgroundShare - 1;   // of a token, in users' tokens
    private int _requests, _users, _running;
    private double _paid;
    private volatile bool _standsStill;

    /// <summary><see cref="Waiting"/> may have changed. It is raised under a lock.</summary>
    public event Action? Changed;

    /// <summary>Rounds that stand still.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
                return _waiting.Count;
        }
    }

    private QueueLimits Now => grown?.Invoke() ?? limits;

    private int Places => Math.Max(1, (int)(Now.MaxConcurrent * limits.BackgroundShare));

    /// <summary>A request begins; <see cref="End"/> must follow.</summary>
    /// <exception cref="ApiException">Busy: as many wait as may.</exception>
    public void Begin()
    {
        lock (_gate)
            _requests = _requests < Places + Now.MaxQueued ? _requests + 1 : throw Busy(
                $"Too many background requests are running and waiting. At most {Places} requests run (Mesh__Router__BackgroundShare) "
                + $"and {Now.MaxQueued} wait (Mesh__Router__MaxQueued). Please try again later.");
    }

    public void End()
    {
        lock (_gate)
            _requests--;
    }

    /// <summary>A user's request waits or runs from now on, until <see cref="OnUserGone"/>.</summary>
    public void OnUser()
    {
        lock (_gate)
            _users++;
    }

    public void OnUserGone()
    {
        lock (_gate)
        {
            if (--_users == 0)
                _paid = 0;
            Admit();
        }
    }

    /// <summary>A user got a token. Called for every one, so it takes no lock while nobody stands still.</summary>
    public void OnUserToken()
    {
        if (!_standsStill)
            return;
        lock (_gate)
        {
            if (_waiting.First is { Value: var next })
                _paid = Math.Min(_paid + 1, PriceOf(next));   // what nobody takes is not saved up
            Admit();
        }
    }

    /// <exception cref="ApiException">Busy: it was not to go on for as long as a user waits for a turn at most.</exception>
    public async ValueTask<IDisposable> EnterAsync(int tokens, CancellationToken cancellationToken)
    {
        var place = new Place(this, tokens);
        lock (_gate)
        {
            _waiting.AddLast(place.Node);
            Admit();
        }
        if (place.Task.IsCompleted)
            return place;
        using var timer = time.CreateTimer(static waiting => ((Place)waiting!).GiveUp(default), place, limits.QueueTimeout, Timeout.InfiniteTimeSpan);
        using var registration = cancellationToken.UnsafeRegister(static (waiting, cancelled) => ((Place)waiting!).GiveUp(cancelled), place);
        await place.Task;
        return place;
    }

    private double PriceOf(Place place) => (1 + place.Tokens / TokensAsOne) * _price;

    /// <summary>Lets in whoever is next for as long as there are places, and no users or enough of their tokens.</summary>
    private void Admit()
    {
        while (_waiting.First is { Value: var next } && _running < Places && (_users == 0 || _paid >= PriceOf(next)))
        {
            if (_users > 0)
                _paid -= PriceOf(next);
            _waiting.RemoveFirst();
            _running++;
            next.SetResult();
        }
        _standsStill = _waiting.Count > 0;
        Changed?.Invoke();
    }

    /// <summary>False when it was let in already.</summary>
    private bool GiveUp(Place place)
    {
        lock (_gate)
        {
            if (place.Node.List is null)
                return false;
            _waiting.Remove(place.Node);
            Admit();
            return true;
        }
    }

    private void Leave()
    {
        lock (_gate)
        {
            _running--;
            Admit();
        }
    }

    private ApiException WaitedTooLong() =>
        Busy($"The background request waited too long for user requests. The limit is {limits.QueueTimeout.TotalSeconds} s (Mesh__Router__QueueTimeout). Please try again later.");

    private ApiException Busy(string message) =>
        ApiErrors.Busy(message, limits.QueueTimeout < QueueLimits.MaxRetryAfter ? limits.QueueTimeout : QueueLimits.MaxRetryAfter, isBackground: true);

    /// <summary>One round's place; completed when it may begin.</summary>
    private sealed class Place : TaskCompletionSource, IDisposable
    {
        private readonly BackgroundPace _pace;

        public Place(BackgroundPace pace, int tokens) : base(TaskCreationOptions.RunContinuationsAsynchronously) =>
            (_pace, Tokens, Node) = (pace, tokens, new(this));

        public int Tokens { get; }
        public LinkedListNode<Place> Node { get; }

        /// <param name="cancelled">None: the time is up.</param>
        public void GiveUp(CancellationToken cancelled)
        {
            if (!_pace.GiveUp(this))
                return;
            if (cancelled.IsCancellationRequested)
                SetCanceled(cancelled);
            else
                SetException(_pace.WaitedTooLong());
        }

        public void Dispose() => _pace.Leave();
    }
}
