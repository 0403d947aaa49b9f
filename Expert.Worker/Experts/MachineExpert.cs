using System.Text;
using Expert.Worker.Tunnels;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Expert.Worker.Experts;

/// <summary>An expert whose model runs on a machine that has dialled in. Steps go through as they are, over direct streams alone: the machine signs what it answers.</summary>
internal sealed class MachineExpert(ExpertId id, MachineTunnel tunnel) : IExpertBackend
{
    /// <summary>For what the machine has to compute, and for what it only takes note of.</summary>
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1), Short = TimeSpan.FromSeconds(2);

    private ExpertStatus? Status => tunnel.Experts.FirstOrDefault(e => e.Id == id);

    /// <summary>A path on somebody else's machine is nobody's business here.</summary>
    public required ModelCard Card { get; init; }

    public ExpertSpeed? Speed => Status?.Speed;

    public int ActiveSessions => Status?.ActiveSessions ?? 0;

    /// <summary>The tunnel itself ends when the machine is gone.</summary>
    public CancellationToken Ended => tunnel.Ended;

    /// <summary>Serves a router's stream.</summary>
    public Task StreamAsync(HttpContext context, CancellationToken cancellationToken) => Relay.SendAsync(context, tunnel, $"/experts/{id}/stream", cancellationToken);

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

    public async Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) =>
        EmbeddingCodec.ReadVectors(await tunnel.AskAsync($"/experts/{id}/embedding", EmbeddingCodec.Write([tokens]), Long, cancellationToken), 1)[0];

    public async Task<float[]> LastStateAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) =>
        EmbeddingCodec.ReadVectors(await tunnel.AskAsync($"/experts/{id}/embedding", EmbeddingCodec.Write([tokens], isLastState: true), Long, cancellationToken), 1)[0];

    /// <summary>What it says to compute with; audits show whether it does.</summary>
    public async Task<string> IdentifyAsync(CancellationToken cancellationToken) =>
        await tunnel.AskAsync($"/experts/{id}/identity", null, Long, cancellationToken) is { Length: <= 128 } told ? Encoding.UTF8.GetString(told) : "";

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

    /// <summary>Waits for the machine and its model.</summary>
    /// <exception cref="ExpertRefusedException">The machine refuses it.</exception>
    public static async Task<MachineExpert> OpenAsync(HostedExpert expert, string machine, MachineTunnels tunnels)
    {
        while (true)
        {
            var changed = tunnels.Changed;
            if (tunnels.Find(machine) is not { } tunnel)
            {
                expert.Fetches($"The machine '{machine}' is not connected to this gateway.");
                await changed.WaitAsync(expert.Stopping);
                continue;
            }
            var told = tunnel.Experts;
            var status = told.FirstOrDefault(e => e.Id == expert.Spec.Id);
            if (status is { State: ExpertState.Ready, Model: { } card })
                return new(expert.Spec.Id, tunnel) { Card = card with { ModelPath = MachineModel.Of(machine) } };
            if (status?.State == ExpertState.Refused)
                throw new ExpertRefusedException(status.Reason ?? $"The machine '{machine}' failed to load it.");
            expert.Fetches(status?.Reason ?? $"The machine '{machine}' is loading it.", status?.Progress);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(expert.Stopping, tunnel.Ended);
            await tunnel.WaitForNewsAsync(told, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            expert.Stopping.ThrowIfCancellationRequested();
        }
    }
}
