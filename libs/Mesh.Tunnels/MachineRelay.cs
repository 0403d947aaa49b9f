using System.Collections.Concurrent;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Options;

namespace Mesh.Tunnels;

/// <summary>The runners of the machines that have dialled this gateway. <see cref="MachineTunnels.Changes"/> pushes their news.</summary>
public sealed class MachineRelay(MachineTunnels tunnels, IOptions<WorkerOptions> options, TimeProvider time) : IModelRunner
{
    /// <summary>For what the machine has to compute, and for what it only takes note of.</summary>
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1), Short = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<ExpertId, MachineExpert> _experts = [];

    public MachineExpert? Find(ExpertId id) => _experts.GetValueOrDefault(id);

    /// <summary>Null: its machine is not connected.</summary>
    public MachineExpert? Reach(ExpertSpec spec)
    {
        lock (_experts)
        {
            if (tunnels.Find(spec.Source.Machine!) is not { } tunnel)
                return null;
            if (Find(spec.Id) is { } known && known.Tunnel == tunnel)
                return known;
            var expert = _experts[spec.Id] = new(spec.Id, tunnel);
            tunnel.Ended.UnsafeRegister(_ => _experts.TryRemove(new(spec.Id, expert)), null);
            return expert;
        }
    }

    /// <summary>A machine keeps its models when a router gives them up: they are its owner's.</summary>
    public async Task<ExpertStatus> WantAsync(Wanted wanted, ExpertSpec spec)
    {
        if (wanted is Wanted.Gone or Wanted.Rejected)
            _experts.TryRemove(spec.Id, out _);
        if (wanted is Wanted.Gone or Wanted.Rejected or Wanted.Elsewhere)
            return new() { Id = spec.Id, State = ExpertState.Unknown };
        if (Reach(spec) is not { } expert)
            return new() { Id = spec.Id, State = ExpertState.Loading, Reason = Absence(spec) };
        if (wanted != Wanted.Unchanged)
            expert.Order(wanted switch { Wanted.Loaded => MachineOrder.Load, Wanted.Unloaded => MachineOrder.Unload, _ => MachineOrder.Inspect });
        await expert.Orders.WaitAsync(options.Value.StepTurn, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // An order may change nothing on the machine. The router must still hear that it has ended.
        if (expert.Orders is { IsCompleted: false } orders)
            _ = orders.ContinueWith(_ => ((ITunnelHost)tunnels).OnChanged(expert.Tunnel, isFirst: false), TaskScheduler.Default);
        return expert.Status with { Revision = tunnels.Changes.Position };
    }

    /// <summary>One text at a time, because the size of a machine's answer is bounded. The router checks the states.</summary>
    public async Task<byte[]> EmbedAsync(ExpertSpec spec, byte[] texts)
    {
        if (StateCodec.AsksStates(texts))
            return await SendAsync(texts);
        var (vectors, isLastState, isRaw) = (new List<float[]>(), EmbeddingCodec.AsksLastState(texts), EmbeddingCodec.AsksRaw(texts));
        foreach (var text in EmbeddingCodec.ReadTexts(texts))
            vectors.Add(EmbeddingCodec.ReadVectors(await SendAsync(EmbeddingCodec.Write([text], isLastState: isLastState, isRaw: isRaw)), 1)[0]);
        return EmbeddingCodec.Write(vectors);

        Task<byte[]> SendAsync(byte[] body) => TunnelOf(spec).Lease.HoldAsync(() => AskAsync(spec, "embedding", body, Long));
    }

    /// <summary>What it says to compute with; audits show whether it does.</summary>
    public async Task<string> IdentifyAsync(ExpertSpec spec) => Reach(spec) is not null
        && await AskAsync(spec, "identity", null, Long) is { Length: <= 128 } told ? Encoding.UTF8.GetString(told) : "";

    public Task<string> DigestAsync(ExpertSpec spec) => Task.FromResult(Reach(spec)?.Status.Model?.Digest ?? "");

    public Task<byte[]> TokenizerAsync(ExpertSpec spec, int offset) => AskAsync(spec, $"tokenizer/{offset}", null, Long);

    /// <summary>Tells its people why the mesh does not take it. A machine that is gone needs no telling.</summary>
    public async Task RejectAsync(ExpertSpec spec, string reason) =>
        await ((Task)AskAsync(spec, "rejection", Encoding.UTF8.GetBytes(reason), Short)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static string Absence(ExpertSpec spec) => $"The machine '{spec.Source.Machine}' is not connected to this gateway.";

    private MachineTunnel TunnelOf(ExpertSpec spec) => tunnels.Find(spec.Source.Machine!) ?? throw new InvalidOperationException(Absence(spec));

    private async Task<byte[]> AskAsync(ExpertSpec spec, string what, byte[]? body, TimeSpan timeout) =>
        await TunnelOf(spec).AskAsync($"/experts/{spec.Id}/{what}", body, timeout, CancellationToken.None);
}
