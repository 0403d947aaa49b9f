using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Inference.Splitting;
using Mesh.Splitting.StageFiles;
using Mesh.Splitting.Stages;
using Mesh.Tunnels;

namespace Mesh.Splitting.StageHosting;

/// <summary>An own machine as a host of stages, for as long as its tunnel lasts.</summary>
internal sealed class MachineHost(MachineTunnel tunnel, Action onLeft, TimeProvider time) : IStageHost
{
    /// <summary>For a machine that lives and does not answer. One that is silent loses its tunnel within seconds.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(15), LoadTimeout = TimeSpan.FromMinutes(30);

    private volatile ExpertStatus[] _models = [];
    private volatile bool _hasLeft;
    private (MachineMemory?, long?) _room;

    public string Name => tunnel.Machine.Name;

    public bool IsJoined => true;

    public IReadOnlyList<ModelCard> Models => [.. _models.Select(status => status.Model!)];

    public MachineTunnel Tunnel => tunnel;

    public bool IsPresent => !_hasLeft && tunnel is { Ended.IsCancellationRequested: false, StageHost: not null };

    /// <summary>Takes what the machine has said last. A model keeps its card while it is inspected again.</summary>
    /// <returns>Whether its room or its models have changed.</returns>
    public bool Update()
    {
        var (models, room, host) = (_models, _room, tunnel.StageHost);
        _models = [.. tunnel.Experts.Where(told => told.State != ExpertState.Refused)
            .Select(told => told.Model is null ? Array.Find(models, old => old.Id == told.Id) : told).OfType<ExpertStatus>()];
        _room = (host?.Memory, host?.UsedBytes);
        return room != _room || !models.Select(status => status.Model!.Digest).SequenceEqual(_models.Select(status => status.Model!.Digest));
    }

    public void OnLeaving()
    {
        _hasLeft = true;
        onLeft();
    }

    public Task<HostRoom> RoomAsync(ExpertId expert, CancellationToken cancellationToken) => CallAsync("report its free memory", AnswerTimeout,
        async end => Clean(StageCall.Parse<HostRoom>(await tunnel.AskAsync($"/stages/room/{expert}", null, AnswerTimeout, end))), cancellationToken);

    public Task FetchAsync(StageOrder order, StageFile file, Action<long> progress, CancellationToken cancellationToken) =>
        CallAsync($"fetch {StageRunner.NameOf(order.Expert, order.Layers)}", Timeout.InfiniteTimeSpan, async end =>
        {
            await using var stream = await OpenAsync("/stages/file", end);
            await new StageSender(new(stream, stream), file, progress, time).RunAsync(order, end);
            return true;
        }, cancellationToken);

    public Task<IStage> LoadAsync(StageOrder order, CancellationToken cancellationToken) =>
        CallAsync<IStage>($"load {StageRunner.NameOf(order.Expert, order.Layers)}", LoadTimeout, async end =>
        {
            var stream = await OpenAsync("/stages/load", end);
            try
            {
                var call = new StageCall(stream, stream);
                await call.WriteJsonAsync(StageMessage.Begin, order, end);
                var loaded = await call.ReadAsync<LoadAnswer>(StageMessage.Done, end);
                return new MachineStage(this, loaded with { Card = MachineStatus.CleanCard(loaded.Card, Name) }, stream, time);
            }
            catch
            {
                await stream.DisposeAsync();
                throw;
            }
        }, cancellationToken);

    public Task<Stream> ConnectAsync(Guid stage, CancellationToken cancellationToken) =>
        CallAsync("open a link", AnswerTimeout, end => TunnelStream.OpenAsync(tunnel, $"/stages/link/{stage}", end), cancellationToken);

    internal static HostRoom Clean(HostRoom told)
    {
        var bytes = Math.Clamp(told.Bytes, 0, MachineStatus.MostBytes);
        return new(bytes, Math.Clamp(told.FreeBytes, 0, bytes), Math.Clamp(told.GpuBytes, 0, bytes), Math.Clamp(told.Cores, 1, MachineStatus.MostCount),
            Math.Clamp(told.DiskBytes, 0, MachineStatus.MostBytes), [.. told.Kept.Where(StageStore.IsValid).Take(StageRunner.MaxKept)]);
    }

    private async Task<Stream> OpenAsync(string path, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(AnswerTimeout, time, cancellationToken);
        return await TunnelStream.OpenAsync(tunnel, path, deadline.Token);
    }

    /// <summary>Under the lease, so that the tunnel checks the machine every second.</summary>
    private async Task<T> CallAsync<T>(string purpose, TimeSpan timeout, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken, tunnel.Ended);
        try
        {
            return await tunnel.Lease.HoldAsync(() => call(deadline.Token));
        }
        catch (Exception fault)
        {
            cancellationToken.ThrowIfCancellationRequested();
            await tunnel.CheckAsync().WaitAsync(cancellationToken);
            var reason = !IsPresent ? "It has left, or its connection was lost."
                : fault is OperationCanceledException ? "It did not answer in time." : MachineStatus.Line(fault.Message);
            throw new StageException($"The machine '{Name}' failed to {purpose}. {reason}");
        }
    }
}

/// <summary>A machine's answer to an order.</summary>
/// <param name="Id">See <see cref="RunningStage.Id"/>.</param>
public sealed record LoadAnswer(Guid Id, ModelCard Card);
