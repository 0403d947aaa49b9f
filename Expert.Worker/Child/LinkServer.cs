using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Mesh.Contracts.Streams;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Runner.Http;
using Mesh.Runner.Steps;

namespace Expert.Worker.Child;

/// <summary>The child's end of each <see cref="RunnerLink"/>.</summary>
internal sealed class LinkServer(
    int port, string token, bool isWorkerFirst, LocalRunner runner, LinkCalls calls, LateWorker worker, TimeProvider time)
    : BackgroundService
{
    /// <summary>Connections that have not shown the token yet.</summary>
    private const int MaxStrangers = 64;
    private static readonly TimeSpan TokenTimeout = TimeSpan.FromSeconds(3);

    private readonly TcpListener _listener = new(IPAddress.Loopback, port);
    private readonly SemaphoreSlim _strangers = new(MaxStrangers);

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _listener.Start();
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var listener = _listener;
        // In a halted mesh, no call may come before the node that refuses it.
        if (isWorkerFirst)
            await worker.StartAsync(stoppingToken);
        // The router is still starting. This loads the code of a call before it has to wait for that.
        var first = JsonSerializer.Deserialize("""{"$type":2,"query":{"replicas":[]}}""", RunnerJson.Default.RunnerCall)!;
        JsonSerializer.Serialize(await calls.CallAsync(first, _ => { }, stoppingToken), RunnerJson.Default.RunnerReply);
        while (true)
        {
            await _strangers.WaitAsync(stoppingToken);
            _ = ServeAsync(await Task.WhenAny(listener.AcceptSocketAsync(stoppingToken).AsTask()), stoppingToken);
        }
    }

    private async Task ServeAsync(Task<Socket> accepted, CancellationToken stopping)
    {
        RunnerLink? link = null;
        try
        {
            try
            {
                using var deadline = new CancellationTokenSource(TokenTimeout, time);
                if (!await (link = new(await accepted.ConfigureAwait(ConfigureAwaitOptions.ForceYielding))).AdmitAsync(token, deadline.Token))
                    return;
            }
            finally
            {
                _strangers.Release();
            }
            var call = await link.ReadAsync<RunnerCall>(stopping);
            while (call is not RunnerCall.OpenSteps)
                call = await calls.AnswerAsync(link, call, stopping);
            await StreamAsync(link, (RunnerCall.OpenSteps)call, stopping);
        }
        catch (Exception gone) when (gone is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The router went away, or the stream was cut. It sees the link close.
        }
        finally
        {
            link?.Dispose();
        }
    }

    private async Task StreamAsync(RunnerLink link, RunnerCall.OpenSteps call, CancellationToken stopping)
    {
        var node = call.Signs ? await worker.StartAsync(stopping) : null;
        HostedExpert expert;
        try
        {
            expert = runner.Admit(call.Replica);
        }
        catch (InvalidOperationException refused)
        {
            await link.WriteAsync(new RunnerReply(refused.Message), stopping);
            return;
        }
        await link.WriteAsync(new RunnerReply(), stopping);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var guarding = CutOnHaltAsync(link, end);
        try
        {
            Func<FrameSender, ISessionSigner>? signer = node is null ? null : sender => new SessionHeads(call.Replica.Name, node, sender);
            await runner.ServeAsync(new(expert, time, signer, call.IdleBeats), link.Stream, link.Stream, end.Token);
        }
        finally
        {
            await end.CancelAsync();
            await guarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The link is closed before a halt is acknowledged, so nothing that is on its way out follows.</summary>
    private async Task CutOnHaltAsync(RunnerLink link, CancellationTokenSource end)
    {
        var node = await worker.Node.WaitAsync(end.Token);
        using var halt = node.Halted.Register(Cut);
        if (!node.MaySpeak)
            Cut();
        await Task.Delay(Timeout.InfiniteTimeSpan, time, end.Token).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

        void Cut()
        {
            link.Dispose();
            end.Cancel();
        }
    }
}
