using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;

namespace Mesh.Tunnels;

/// <summary>A replica behind one tunnel, with the orders that are on their way to it. Its state is the machine's.</summary>
public sealed class MachineExpert
{
    private readonly Lock _gate = new();
    private readonly ExpertId _id;
    private readonly Task _checked;
    private MachineOrder _last;
    private bool _hadCard;

    public MachineExpert(ExpertId id, MachineTunnel tunnel)
    {
        (_id, Tunnel) = (id, tunnel);
        Orders = _checked = Task.Run(async () =>
        {
            // The router may come from a gateway that has just lost the machine, and an idle tunnel is checked only rarely.
            await tunnel.CheckAsync();
            if (Told is { State: ExpertState.Refused, IsHost: false })
                await tunnel.OrderAsync(id, MachineOrder.Inspect);
        });
    }

    public MachineTunnel Tunnel { get; }

    public CancellationToken Ended => Tunnel.Ended;

    /// <summary>Completes when the machine has got all orders; never faults.</summary>
    public Task Orders { get; private set; }

    /// <summary>As the machine says, or as it will once it has got the last order.</summary>
    public ExpertStatus Status
    {
        get
        {
            lock (_gate)
            {
                var (machine, waiting) = (Tunnel.Machine.Name, new ExpertStatus { Id = _id, State = ExpertState.Loading });
                if (!_checked.IsCompleted || Ended.IsCancellationRequested)
                    return waiting with { Reason = $"Waiting for the machine '{machine}' to answer." };
                var (pending, told) = (Orders.IsCompleted ? MachineOrder.Inspect : _last, Told);
                _hadCard |= told?.Model is not null;
                return (pending, told?.State) switch
                {
                    _ when told is null || (told.State == ExpertState.Loading && !_hadCard) =>
                        (told ?? waiting) with { Reason = told?.Reason ?? $"The machine '{machine}' is loading it." },
                    (MachineOrder.Load, ExpertState.Unloaded or ExpertState.Draining) =>
                        told with { State = ExpertState.Loading, Reason = null, Progress = 0 },
                    (MachineOrder.Unload, ExpertState.Ready or ExpertState.Loading) => told with { State = ExpertState.Draining },
                    (_, ExpertState.Refused) => told with { Reason = told.Reason ?? $"The machine '{machine}' failed to load it." },
                    _ => told,
                };
            }
        }
    }

    private ExpertStatus? Told => Tunnel.Experts.FirstOrDefault(e => e.Id == _id);

    /// <summary>Passes it on after the earlier ones.</summary>
    public void Order(MachineOrder order)
    {
        lock (_gate)
        {
            var isRepeated = !Orders.IsCompleted && (order == _last || order == MachineOrder.Inspect);
            if (Told is not { IsHost: false } || isRepeated || (order == MachineOrder.Load && Status.State == ExpertState.Ready))
                return;
            var before = Orders;
            (_last, Orders) = (order, Task.Run(async () =>
            {
                await before;
                await Tunnel.OrderAsync(_id, order);
            }));
        }
    }

    /// <summary>Steps go through as they are: the machine signs what it answers.</summary>
    public async Task StreamAsync(HttpContext context, CancellationToken cancellationToken)
    {
        var guard = Tunnel.Machine.Own ? null : new StateStepGuard();
        await Relay.SendAsync(context, Tunnel, $"/experts/{_id}/stream", bytes =>
        {
            if (guard?.Allows(bytes) == false)
                throw new IOException("An untrusted machine neither gives nor gets saved states.");
            Tunnel.Lease.OnStep();
        }, cancellationToken);
        // A machine that has missed its lease takes no stream until it has a new one.
        if (context.Response.StatusCode == StatusCodes.Status503ServiceUnavailable)
            Tunnel.Lease.OnStep();
    }
}
