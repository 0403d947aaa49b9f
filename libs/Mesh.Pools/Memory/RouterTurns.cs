using Mesh.Contracts.Experts;

namespace Mesh.Pools.Memory;

/// <summary>
/// Lets routers that need the same memory for different models take turns with one replica. Each router keeps its own accounts,
/// so they would otherwise cancel each other's loads. Used under the lock of <see cref="Residency"/>.
/// </summary>
internal sealed class RouterTurns(TimeProvider time)
{
    /// <summary>Enough for another router to hear of a status, and to give its next order or first step.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(2);

    private ExpertState _state = ExpertState.Unknown;
    private long _since;
    private bool _isOthersLoad, _isOthersUnload;

    /// <summary>False: another router has had it loaded, and its requests have not had the time to begin.</summary>
    public bool MayUnload => !(_isOthersLoad && (_state == ExpertState.Loading || (_state == ExpertState.Ready && IsFresh)));

    /// <summary>False: another router has just had it unloaded, and gets the memory first.</summary>
    public bool MayLoad => !(_isOthersUnload && _state == ExpertState.Unloaded && IsFresh);

    private bool IsFresh => time.GetElapsedTime(_since) < HeadStart;

    /// <param name="wanted">By this router, before the status.</param>
    public void Take(ExpertStatus status, WantedState wanted)
    {
        if (_state == ExpertState.Unloaded && status.State != ExpertState.Unloaded)
            (_isOthersLoad, _isOthersUnload) = (wanted == WantedState.Unloaded, false);
        _isOthersUnload |= status.AwaitsUnload && wanted == WantedState.Loaded;
        if (_state != status.State)
            (_state, _since) = (status.State, time.GetTimestamp());
    }
}
