using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Members;

namespace Mesh.Tunnels;

/// <summary>The connection that a machine has dialled. It carries the streams of its experts and what governance says.</summary>
public sealed class MachineTunnel : Tunnel
{
    /// <summary>Between two questions for news.</summary>
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The machine gives the line up a little later than the gateway does.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(2);

    private const int MostAnswerBytes = 1 << 20;
    private readonly ITunnelHost _host;
    private volatile IReadOnlyList<ExpertStatus> _experts = [];
    private volatile IReadOnlyList<string> _gateways = [];
    private volatile ExpertStatus? _stageHost;
    private volatile string? _tag;

    /// <summary>What <see cref="Machine"/> was when its experts were last read.</summary>
    private Machine? _read;

    /// <summary>One question at a time, so that an older answer never replaces a newer one.</summary>
    private readonly SemaphoreSlim _asking = new(1);

    internal MachineTunnel(Machine machine, Stream stream, ITunnelHost host, TimeProvider time)
        : base($"the machine '{machine.Name}'", stream, MostAnswerBytes, time) => (Machine, _host, Lease) = (machine, host, new(this, host, time));

    public Machine Machine { get; private set; }

    public TunnelLease Lease { get; }

    /// <summary>As it says; none until it has said so.</summary>
    public IReadOnlyList<ExpertStatus> Experts => _experts;

    /// <summary>
    /// Set while it takes stages. An own machine is asked to end its list of experts with an entry for itself, which costs no further question. Where it has no
    /// model, that entry is also the status of its name.
    /// </summary>
    public ExpertStatus? StageHost => _stageHost;

    /// <summary>Stands for a list of experts as the machine sent it.</summary>
    public static string TagOf(ReadOnlySpan<byte> experts) => Convert.ToHexStringLower(SHA256.HashData(experts).AsSpan(0, 8));

    /// <summary>When it completes, <see cref="Experts"/> shows what came of the order. A machine that does not take it is cut off, and dials again.</summary>
    public async Task OrderAsync(ExpertId expert, MachineOrder order)
    {
        try
        {
            await AskAsync($"/experts/{expert}/orders/{order}", [], _host.Timeout, CancellationToken.None);
            await RefreshAsync();
        }
        catch (Exception)
        {
            Close();
        }
    }

    /// <summary>The machine has other experts now. The connection stays, because answers and stages are running on it.</summary>
    public Task ChangeAsync(Machine machine)
    {
        Machine = machine;
        return CheckAsync();
    }

    /// <summary>Asks how it is now. A machine that does not answer is cut off.</summary>
    public async Task CheckAsync()
    {
        try
        {
            await RefreshAsync();
        }
        catch (Exception)
        {
            Close();
        }
    }

    /// <summary>Follows the machine until it does not answer, or the tunnel is closed.</summary>
    /// <returns>Why it has ended.</returns>
    public async Task<string> RunAsync()
    {
        Task[] loops = [FollowAsync(), Lease.RunAsync()];
        var fault = (await Task.WhenAny(loops)).Exception?.InnerException;
        var reason = Ended.IsCancellationRequested ? "It was closed here." : fault?.Message ?? "It did not answer in time.";
        Close();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reason;
    }

    private async Task FollowAsync()
    {
        while (true)
        {
            await RefreshAsync();
            do
                await Task.Delay(MinPause, Time, Ended);
            while (!await HasNewsAsync() && _gateways.SequenceEqual(_host.Gateways));
        }
    }

    /// <summary>The machine answers as soon as its experts change, and otherwise late. The waits differ, so that machines that came together are not asked together.</summary>
    private async Task<bool> HasNewsAsync()
    {
        var (wait, timeout) = (_host.IdleWait * (1 - Random.Shared.NextDouble() / 4), _host.Timeout);
        var path = $"/news?seen={_tag}&wait={(int)wait.TotalMilliseconds}&timeout={(int)(timeout + Margin).TotalMilliseconds}{(Machine.HasDoor ? "&stages=true" : "")}";
        return await AskAsync(path, null, wait + timeout, CancellationToken.None) is not [];
    }

    private async Task RefreshAsync()
    {
        await _asking.WaitAsync(Ended);
        try
        {
            var gateways = QueryString.Create((_gateways = _host.Gateways).Select(address => KeyValuePair.Create("gateway", (string?)address)));
            var answer = await AskAsync($"/experts{(Machine.HasDoor ? gateways.Add("stages", "true") : gateways)}", null, _host.Timeout, CancellationToken.None);
            var (before, tag) = (_tag, TagOf(answer));
            if (tag == before && ReferenceEquals(_read, Machine))
                return;
            _read = Machine;
            var told = JsonSerializer.Deserialize<ExpertStatus[]>(answer, JsonSerializerOptions.Web) ?? throw new JsonException("It did not list its experts.");
            if (!Machine.Own)
                told = [.. told.Select(status => status with { TakesTuning = false, NeedsReload = false })];
            // An untrusted machine gets no stage. Its entry only says that it is a door without a model.
            var host = Machine.HasDoor && told is [.., { HostsOnlyStages: true } last] ? MachineStatus.CleanHost(last, Machine.Name) : null;
            _experts = host is not null && told.Length == 1 && Machine.Experts.Contains(host.Id) ? [host]
                : [.. told.SkipLast(host is null ? 0 : 1).Where(e => Machine.Experts.Contains(e.Id)).Select(e => MachineStatus.Clean(e, Machine.Name))];
            _stageHost = Machine.Own && host is { Memory: not null } && told[^1].State != ExpertState.Draining ? host : null;
            _tag = tag;
            _host.OnChanged(this, isFirst: before is null);
        }
        finally
        {
            _asking.Release();
        }
    }
}

/// <summary>What a gateway passes on to a machine. The names are the wire format.</summary>
public enum MachineOrder
{
    Inspect,
    Load,
    Unload,
}
