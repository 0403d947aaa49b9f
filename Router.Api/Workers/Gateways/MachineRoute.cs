using Mesh.Contracts.Experts;

namespace Router.Api.Workers.Gateways;

/// <summary>Keeps the calls of one expert of a joined machine going to a gateway that has the machine. For the expert's supervisor alone.</summary>
internal sealed class MachineRoute(string machine, ReplicaId replica, LiveGateways gateways, IGatewayActors actors) : IDisposable
{
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Gateway? _gateway;
    private bool _isDoubted;

    public string Machine => machine;

    /// <summary>By the last <see cref="Choose"/>.</summary>
    public bool IsAway => _gateway is null;

    /// <summary>Completes when the machine has come, gone or changed since the last <see cref="Choose"/> or <see cref="Check"/>.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    /// <summary>A call or the connection has failed, so another gateway is tried next.</summary>
    public void Doubt() => _isDoubted = true;

    /// <summary>For an expert that has no connection.</summary>
    /// <returns>True: it has another actor now, which must be given the specification, or none.</returns>
    public bool Choose()
    {
        var (old, found) = (_gateway, Look());
        var at = Array.IndexOf(found, old);
        _gateway = found.Length == 0 ? null : found[at < 0 ? Random.Shared.Next(found.Length) : (at + (_isDoubted ? 1 : 0)) % found.Length];
        _isDoubted = false;
        actors.Route(replica, machine, _gateway);
        return _gateway != old;
    }

    /// <summary>For an expert that has a connection. If only the calls to its gateway fail and there is no other, the stream may still work.</summary>
    /// <param name="hasSessions">Its stream carries answers. They are not cut off because another gateway recovers first from an outage of the sidecars.</param>
    /// <returns>Why the connection is to be given up; null: it is kept.</returns>
    public string? Check(bool hasSessions = false)
    {
        var found = Look();
        // A gateway that was down for long is known anew.
        if (Array.Find(found, gateway => gateway.Key == _gateway!.Key) is { } same)
        {
            actors.Route(replica, machine, _gateway = same);
            return null;
        }
        return !_gateway!.IsDown ? "Its machine has disconnected." : found.Length > 0 && !hasSessions ? "Its gateway does not answer." : null;
    }

    /// <summary>What is shown while the machine is away.</summary>
    /// <param name="card">The last one that the expert had.</param>
    public ExpertStatus Away(ExpertStatus last, ModelCard? card) => new()
    {
        Id = last.Id,
        State = ExpertState.Unreachable,
        IsAway = true,
        Reason = $"The machine '{machine}' is not connected to the mesh.",
        Model = card,
        Memory = last.Memory,
    };

    /// <summary>A gateway says that the machine's experts have changed.</summary>
    public void OnNews(Gateway gateway)
    {
        if (gateway == _gateway)
            Wake();
    }

    public void Wake() => Volatile.Read(ref _changed).TrySetResult();

    public void Dispose() => gateways.Remove(this);

    private Gateway[] Look()
    {
        if (Changed.IsCompleted)
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously));
        return gateways.Of(machine);
    }
}
