namespace Mesh.Pools.Memory;

/// <summary>A request's claim to the memory of its experts. It gets all of them at once or waits with none, so two requests never wait for each other.</summary>
public sealed class Hold : IDisposable
{
    private readonly Residency _residency;
    private TaskCompletionSource? _granted;
    private bool _isGranted;

    internal Hold(Residency residency, long ticket, IReadOnlyList<Resident> experts, Demand demand, TimeSpan? keepAlive) =>
        (_residency, Ticket, Experts, Demand, KeepAlive) = (residency, ticket, experts, demand, keepAlive);

    /// <summary>Its experts are loaded or being loaded, and none is unloaded before this is disposed.</summary>
    public bool IsGranted
    {
        get
        {
            lock (_residency.Gate)
                return _isGranted;
        }
        internal set
        {
            if (_isGranted = value)
                _granted?.TrySetResult();
        }
    }

    /// <summary>One of its experts has to make room, and another caller waits for memory on that machine.</summary>
    public bool IsInTheWay
    {
        get
        {
            lock (_residency.Gate)
                return _isGranted && Experts.Any(r => r is { IsClosed: true, Account: { } account }
                    && account.Waiting.Any(other => other.Demand.Requester is { IsFlex: false } waiter && waiter != Demand.Requester));
        }
    }

    /// <summary>Completes when it <see cref="IsGranted"/>.</summary>
    public async Task WaitAsync()
    {
        Task granted;
        lock (_residency.Gate)
            granted = _isGranted ? Task.CompletedTask : (_granted ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        await granted;
    }

    /// <summary>Its number in the order of arrival.</summary>
    internal long Ticket { get; }

    internal IReadOnlyList<Resident> Experts { get; }

    internal Demand Demand { get; }

    internal TimeSpan? KeepAlive { get; }

    /// <summary>It only has its experts loaded, and ends when it is granted.</summary>
    internal bool OnlyLoads { get; init; }

    internal bool IsWaiting { get; set; }

    /// <summary>Those that list it as waiting.</summary>
    internal List<MachineAccount> Accounts { get; } = [];

    public void Dispose() => _residency.End(this);
}
