using System.Text;
using Expert.Worker.Tunnels;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Expert.Worker.Experts;

/// <summary>An expert whose model runs on a machine that has dialled in. Steps go through as they are, over direct streams alone: the machine signs what it answers.</summary>
/// <param name="first">What the machine said when it was reached: with a card, unless it is a server or only hosts stages.</param>
internal sealed class MachineExpert(ExpertId id, MachineTunnel tunnel, ExpertStatus first) : IExpertBackend
{
    /// <summary>For what the machine has to compute, and for what it only takes note of.</summary>
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1), Short = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private MachineOrder _last;

    /// <summary>As the machine says, or as it will once it has got the last order.</summary>
    public ExpertStatus Status
    {
        get
        {
            lock (_gate)
            {
                var pending = Orders.IsCompleted ? MachineOrder.Inspect : _last;
                var told = tunnel.Experts.FirstOrDefault(e => e.Id == id) ?? new() { Id = id, State = ExpertState.Loading, Reason = "Its machine no longer lists it." };
                return (pending, told.State) switch
                {
                    (MachineOrder.Load, ExpertState.Unloaded or ExpertState.Draining) => told with { State = ExpertState.Loading, Reason = null, Progress = 0 },
                    (MachineOrder.Unload, ExpertState.Ready or ExpertState.Loading) => told with { State = ExpertState.Draining },
                    _ => told,
                };
            }
        }
    }

    /// <summary>Completes when the machine has got all orders; never faults.</summary>
    public Task Orders { get; private set; } = Task.CompletedTask;

    /// <summary>Null for a server, and for the name of a machine that only hosts stages. Nobody sends those a step.</summary>
    public ModelCard Card => Status.Model ?? first.Model!;

    public long UsedBytes => first.IsHost ? 0 : Card.MemoryBytes;

    public ExpertSpeed? Speed => Status.Speed;

    public int ActiveSessions => Status.ActiveSessions;

    /// <summary>The tunnel itself ends when the machine is gone.</summary>
    public CancellationToken Ended => tunnel.Ended;

    /// <summary>Passes it on in the background, after the earlier ones. A machine of an earlier release takes none: it keeps its models loaded.</summary>
    public void Order(MachineOrder order)
    {
        lock (_gate)
        {
            var isRepeated = !Orders.IsCompleted && (order == _last || order == MachineOrder.Inspect);
            if (first.Memory is null || first.IsHost || isRepeated || (order == MachineOrder.Load && Status.State == ExpertState.Ready))
                return;
            var before = Orders;
            (_last, Orders) = (order, Task.Run(async () =>
            {
                await before;
                await tunnel.OrderAsync(id, order);
            }));
        }
    }

    /// <summary>Serves a router's stream.</summary>
    public async Task StreamAsync(HttpContext context, CancellationToken cancellationToken)
    {
        await Relay.SendAsync(context, tunnel, $"/experts/{id}/stream", tunnel.Lease.OnStep, cancellationToken);
        // A machine that has missed its lease takes no stream until it has a new one.
        if (context.Response.StatusCode == StatusCodes.Status503ServiceUnavailable)
            tunnel.Lease.OnStep();
    }

    /// <summary>Refused: only direct streams reach a machine.</summary>
    public ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        reply.Reset(request.Session, request.Turn, StepStatus.Refused);
        return default;
    }

    public void Release(SessionId session)
    {
        // The stream that opened it does that.
    }

    public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => VectorAsync(EmbeddingCodec.Write([tokens]), cancellationToken);

    public Task<float[]> EmbedRawAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) =>
        VectorAsync(EmbeddingCodec.Write([tokens], isRaw: true), cancellationToken);

    public Task<float[]> LastStateAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) =>
        VectorAsync(EmbeddingCodec.Write([tokens], isLastState: true), cancellationToken);

    public async Task<float[][][]> StatesAsync(IReadOnlyList<int[]> texts, CancellationToken cancellationToken) =>
        StateCodec.ReadStates(await AskEmbeddingAsync(StateCodec.Write(texts), cancellationToken), texts);

    /// <summary>What it says to compute with; audits show whether it does.</summary>
    public async Task<string> IdentifyAsync(CancellationToken cancellationToken) =>
        await tunnel.AskAsync($"/experts/{id}/identity", null, Long, cancellationToken) is { Length: <= 128 } told ? Encoding.UTF8.GetString(told) : "";

    /// <summary>A <see cref="FilePiece"/>, passed on as it is: the router checks it.</summary>
    public Task<byte[]> TokenizerAsync(int offset) => tunnel.AskAsync($"/experts/{id}/tokenizer/{offset}", null, Long, CancellationToken.None);

    /// <summary>Tells its people why the mesh does not take it. A machine that is gone needs no telling.</summary>
    public async Task RejectAsync(string reason)
    {
        try
        {
            await tunnel.AskAsync($"/experts/{id}/rejection", Encoding.UTF8.GetBytes(reason), Short, CancellationToken.None);
        }
        catch (Exception gone) when (gone is HttpRequestException or IOException or OperationCanceledException)
        {
        }
    }

    public Task DrainAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public ValueTask DisposeAsync() => default;

    /// <summary>Waits until the machine has inspected its model.</summary>
    /// <exception cref="ExpertRefusedException">The machine refuses it.</exception>
    public static async Task<MachineExpert> OpenAsync(HostedExpert expert, string machine, MachineTunnels tunnels)
    {
        var hasRetried = false;
        // The router may come from a gateway that has just lost the machine, and an idle tunnel is checked only rarely.
        if (tunnels.Find(machine) is { Experts.Count: > 0 } idle)
        {
            expert.Fetches($"Waiting for the machine '{machine}' to answer.");
            await idle.CheckAsync().WaitAsync(expert.Stopping);
        }
        while (true)
        {
            if (tunnels.Find(machine) is not { } tunnel)
            {
                expert.Fetches($"The machine '{machine}' is not connected to this gateway.");
                await tunnels.ArrivalOf(machine).WaitAsync(expert.Stopping);
                continue;
            }
            var told = tunnel.Experts;
            var status = told.FirstOrDefault(e => e.Id == expert.Spec.Id);
            if (status is { State: not ExpertState.Refused, Model: not null } or { IsHost: true })
                return new(expert.Spec.Id, tunnel, status);
            if (status is { State: ExpertState.Refused, Memory: not null } && !hasRetried)
            {
                hasRetried = true;
                await tunnel.OrderAsync(expert.Spec.Id, MachineOrder.Inspect);
                continue;
            }
            if (status?.State == ExpertState.Refused)
                throw new ExpertRefusedException(status.Reason ?? $"The machine '{machine}' failed to load it.", status.IsTooLarge);
            expert.Download = status?.Download;
            expert.Fetches(status?.Reason ?? $"The machine '{machine}' is loading it.", status?.Progress);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(expert.Stopping, tunnel.Ended);
            await tunnel.WaitForNewsAsync(told, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            expert.Stopping.ThrowIfCancellationRequested();
        }
    }

    private async Task<float[]> VectorAsync(byte[] text, CancellationToken cancellationToken) =>
        EmbeddingCodec.ReadVectors(await AskEmbeddingAsync(text, cancellationToken), 1)[0];

    private async Task<byte[]> AskEmbeddingAsync(byte[] texts, CancellationToken cancellationToken) =>
        await tunnel.Lease.HoldAsync(() => tunnel.AskAsync($"/experts/{id}/embedding", texts, Long, cancellationToken));
}
