using System.Collections.Concurrent;
using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text.Json;
using System.Threading.Channels;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;
using Mesh.Ledger.Signing;
using Mesh.Tunnels;

namespace Mesh.Joining.Dialling;

/// <summary>This machine's way into the mesh: one gateway is enough. It keeps a connection to each that it can reach, so that its experts go on where one dies.</summary>
internal sealed partial class Entrance(MachineFolder folder, MeshTrust trust, TlsIdentity identity, MeshClock clock, Action<string> say) : IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100), LongestPause = TimeSpan.FromSeconds(5), Told = TimeSpan.FromSeconds(2);

    /// <summary>In a row, after which a new machine gives up.</summary>
    private const int MostFailures = 7;

    /// <summary>A clock that nobody sets drifts by a second in a few hours.</summary>
    private static readonly TimeSpan Often = TimeSpan.FromHours(1);
    private readonly SemaphoreSlim _certifying = new(1);
    private readonly Dictionary<string, GatewayClient> _gateways = [];
    private readonly Channel<string[]> _named = Channel.CreateBounded<string[]>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
    private readonly GatewayAddresses _addresses = new(folder, clock, say);
    private readonly NewestHome _home = new(folder, say);
    private readonly AloneNote _alone = new(folder.Folder);

    /// <summary>By node. A gateway holds one tunnel of each machine, so two addresses of one gateway would keep ending each other's.</summary>
    private readonly ConcurrentDictionary<string, SemaphoreSlim> _tunnels = [];
    private bool _isSaidKnown;

    /// <inheritdoc cref="JoinHooks.Connect"/>
    public Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>The addresses of the gateways, the most promising first. Empty if only an old home is known, or one of another protocol.</summary>
    public string[] Gateways => Array.FindAll(_addresses.BestFirst, address => IsOfNewestHome(address) && ClientOf(address).Mismatch is null);

    private string Machine => folder.Joined.Machine;

    /// <summary>Asks the gateways what this mesh is. A machine that was there before waits for the mesh.</summary>
    /// <exception cref="HttpRequestException">A new machine reaches none.</exception>
    public async Task<MeshFacts> ReachAsync(bool isNew, CancellationToken cancellationToken)
    {
        (bool IsSaid, string? Mismatch) last = default;
        for (var pause = Pause; ; pause = Longer(pause))
        {
            try
            {
                var (gateway, facts) = await AnyAsync(async gateway => (gateway.Address, await gateway.AskAsync(cancellationToken)), cancellationToken);
                say($"The mesh '{folder.Joined.Mesh}' is at {gateway}.");
                if (clock.Ahead.Duration() > Told)
                    say($"This machine's clock is {clock.Ahead.Duration():d\\.hh\\:mm\\:ss} {(clock.Ahead > TimeSpan.Zero ? "behind" : "ahead")}. The mesh's time is used.");
                return facts;
            }
            catch (HttpRequestException fault)
            {
                _alone.OnFailed(fault.Message);
                var mayWait = !isNew || pause < LongestPause;
                if (mayWait && await _addresses.SearchAsync(cancellationToken))
                    continue;
                if (!mayWait || (isNew && !GatewayClient.IsBusy(fault)))
                    throw;
                var now = (true, _addresses.All.Select(address => ClientOf(address).Mismatch).FirstOrDefault(mismatch => mismatch is not null));
                if (last != now)
                    say($"{fault.Message} Trying again.");
                last = now;
            }
            await PauseAsync(pause, cancellationToken);
        }
    }

    /// <summary>When this returns the mesh knows this machine and its experts, and the machine has a certificate and the genesis.</summary>
    /// <exception cref="JoinRefusedException">It does not want it.</exception>
    public async Task JoinAsync(IReadOnlyList<ExpertId> experts, JoinToken? token, CancellationToken cancellationToken)
    {
        _registration = new(experts, _home.Current.Replaced);
        var request = new MachineRequest(folder.Joined.Mesh, Machine, folder.Key.Verifier.Text, experts, RandomNumberGenerator.GetHexString(32, lowercase: true), token?.Invitation);
        var note = SignedNote.Sign(SignedAct.TextOf(request), folder.Key);
        if (token is not null)
        {
            using var invitation = token.Key;
            note = note.With(invitation);
        }
        // The same request again is the same. Governance is waited for: without it there is no lease, and nothing could be answered.
        var isKnown = token is null;
        var (isAccepted, isCertified, failures) = (false, false, 0);
        for (var pause = Pause; ; pause = Longer(pause))
            try
            {
                // What has worked is not asked again: in a burst, each request has to get through a full queue.
                if (!isAccepted)
                    await AnyAsync(gateway => gateway.PostAsync("machines", note.ToString(), cancellationToken), cancellationToken);
                isKnown = isAccepted = true;
                if (!isCertified)
                    await CertifyAsync(cancellationToken);
                isCertified = true;
                folder.KeepGenesis(await AnyAsync(gateway => gateway.GenesisAsync(cancellationToken), cancellationToken));
                break;
            }
            catch (HttpRequestException fault) when (isKnown || failures < MostFailures)
            {
                _alone.OnFailed(fault.Message);
                // A full queue shows that the mesh is there.
                failures = fault.StatusCode == HttpStatusCode.TooManyRequests ? 0 : failures + 1;
                if (pause == Pause)
                    say($"{fault.Message} Trying again.");
                if (fault.StatusCode is not null || !await _addresses.SearchAsync(cancellationToken))
                    await PauseAsync(pause, cancellationToken);
            }
        if (!_isSaidKnown)
            say($"The mesh knows this machine as '{Machine}'.");
        _isSaidKnown = true;
    }

    /// <summary>A gateway says which others there are. One that was away when this machine joined, or is new, is dialled too.</summary>
    public void OnGateways(string[] addresses) => _named.Writer.TryWrite(addresses);

    /// <summary>Keeps a connection to every gateway.</summary>
    /// <exception cref="JoinRefusedException">The mesh has put this machine out.</exception>
    public async Task ServeAsync(DialledListener listener, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var dialling = new Dictionary<string, Task>();
        var renewing = PauseAsync(Often, end.Token);
        var finding = FindAgainAsync(end.Token);
        var rejoining = RejoinAfterMovesAsync(end.Token);
        var named = _named.Reader.ReadAsync(end.Token).AsTask();
        try
        {
            while (true)
            {
                foreach (var address in folder.Joined.Gateways.Where(a => !dialling.ContainsKey(a)))
                    dialling[address] = DialAsync(ClientOf(address), listener, end.Token);
                var ended = await Task.WhenAny([renewing, finding, rejoining, named, .. dialling.Values]);
                await ended;
                if (ended == renewing)
                    renewing = PauseAsync(await RenewAsync(cancellationToken) ? Often : LongestPause, end.Token);
                else if (ended == finding)
                    finding = FindAgainAsync(end.Token);
                else if (ended == named)
                {
                    _addresses.Add(await named);
                    named = _named.Reader.ReadAsync(end.Token).AsTask();
                }
                else
                    dialling.Remove(dialling.First(loop => loop.Value == ended).Key);
            }
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll([finding, rejoining, .. dialling.Values]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        foreach (var gateway in _gateways.Values)
            gateway.Dispose();
        _certifying.Dispose();
    }

    /// <summary>Returns when the address is not the mesh's any more.</summary>
    private async Task DialAsync(GatewayClient gateway, DialledListener listener, CancellationToken cancellationToken)
    {
        var isFirst = true;
        _addresses.Note(gateway.Address, isConnected: false);
        for (var pause = Pause; _addresses.All.Contains(gateway.Address); isFirst = false)
        {
            SemaphoreSlim? held = null;
            var mismatch = gateway.Mismatch;
            try
            {
                if (!isFirst || gateway.Node is null)
                    await gateway.AskAsync(cancellationToken);   // the clock of a machine that slept stood still
                var tunnel = _tunnels.GetOrAdd(gateway.Node!, _ => new(1));
                var turn = tunnel.WaitAsync(cancellationToken);
                var waits = !turn.IsCompleted;
                await turn;
                held = tunnel;
                if (waits)
                    await gateway.AskAsync(cancellationToken);
                var home = _home.Current;   // read first: if the dial meets a newer home, this tunnel ends at once
                await using var stream = await gateway.DialAsync(cancellationToken);
                say($"Connected to {gateway.Address}.");
                (var connected, _addresses.Answered) = (clock.GetTimestamp(), gateway.Address);
                _addresses.Note(gateway.Address, isConnected: true);
                await HoldAsync(listener, stream, gateway.Address, home, cancellationToken);
                cancellationToken.ThrowIfCancellationRequested();
                // A gateway that drops each connection at once must not be dialled in a tight loop.
                if (clock.GetElapsedTime(connected) >= LongestPause)
                    pause = Pause;
                say($"The connection to {gateway.Address} was lost. Reconnecting.");
            }
            catch (AuthenticationException)
            {
                await RenewAsync(cancellationToken);   // the one shown has expired, or is of an authority before
            }
            catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or IOException)
            {
                _addresses.Note(gateway.Address, isConnected: false, fault.Message, isNews: gateway.Mismatch != mismatch);
                _alone.OnFailed(_addresses.Faults);
                await TellIfOldAsync(gateway, fault, cancellationToken);
            }
            finally
            {
                held?.Release();
            }
            await PauseAsync(pause, cancellationToken);
            pause = Longer(pause);
        }
        _addresses.Forget(gateway.Address);
    }

    /// <summary>Returns when the mesh was lost and has been found at a new address.</summary>
    private async Task FindAgainAsync(CancellationToken cancellationToken)
    {
        do
            await PauseAsync(LongestPause, cancellationToken);
        while (!_addresses.IsCutOff || !await _addresses.SearchAsync(cancellationToken));
    }

    /// <summary>Up to half of it shorter, so that machines that lost the mesh together do not all come back at the same moment.</summary>
    private Task PauseAsync(TimeSpan pause, CancellationToken cancellationToken) => Task.Delay(pause * (1 - Random.Shared.NextDouble() / 2), clock, cancellationToken);

    /// <summary>Sets the clock and takes the next certificate.</summary>
    /// <returns>False: the mesh is away. The certificate of before is good for hours yet.</returns>
    /// <exception cref="JoinRefusedException">The mesh has put this machine out.</exception>
    private async Task<bool> RenewAsync(CancellationToken cancellationToken)
    {
        try
        {
            await AnyAsync(gateway => gateway.AskAsync(cancellationToken), cancellationToken);
            await CertifyAsync(cancellationToken);
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task CertifyAsync(CancellationToken cancellationToken)
    {
        await _certifying.WaitAsync(cancellationToken);
        try
        {
            var order = SignedNote.Sign(identity.OrderOf(folder.Joined.Mesh, Machine), folder.Key).ToString();
            var answer = await AnyAsync(gateway => gateway.PostAsync("certificates", order, cancellationToken), cancellationToken);
            identity.Take(answer.GetProperty("certificate").GetBytesFromBase64());
            _addresses.Replace([.. answer.GetProperty("gateways").EnumerateArray().Select(g => g.GetString()!)]);
        }
        finally
        {
            _certifying.Release();
        }
    }

    /// <summary>What the first gateway says that answers.</summary>
    /// <exception cref="HttpRequestException">None does; the message has the reason of each.</exception>
    public async Task<T> AnyAsync<T>(Func<GatewayClient, Task<T>> ask, CancellationToken cancellationToken)
    {
        var faults = new List<Exception>();
        foreach (var address in _addresses.BestFirst)
            try
            {
                var answer = await ask(ClientOf(address));
                _addresses.Answered = address;
                return answer;
            }
            catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is HttpRequestException or JsonException or IOException)
            {
                faults.Add(fault);
                await TellIfOldAsync(ClientOf(address), fault, cancellationToken);
            }
        var busy = faults.OfType<HttpRequestException>().Where(GatewayClient.IsBusy).MaxBy(fault => fault.StatusCode is not null);
        throw new HttpRequestException(string.Join(' ', faults.Select(fault => fault.Message).Distinct()), busy, busy?.StatusCode);
    }

    private GatewayClient ClientOf(string address)
    {
        lock (_gateways)
            return _gateways.TryGetValue(address, out var known) ? known
                : _gateways[address] = new(address, trust, identity, clock, Connect) { Newest = _home };
    }

    private static TimeSpan Longer(TimeSpan pause) => pause * 2 < LongestPause ? pause * 2 : LongestPause;
}
