using System.Net;
using System.Net.Sockets;
using CommunityToolkit.Aspire.Hosting.Dapr.Certificates;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Trial;

/// <summary>
/// Finds out whether an installation works before the application depends on it. Its programs run with the application's flags, but on ports and in a folder of their own.
/// They never see the user's data, so a Dapr that fails cannot have changed any.
/// </summary>
/// <param name="folder">Is made for the trial and deleted after it.</param>
internal sealed class DaprTrial(string folder, TimeProvider time)
{
    public static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Starts placement, scheduler and one daprd, waits until all are healthy, and ends them.</summary>
    /// <exception cref="UnusableDaprException">One does not come up.</exception>
    public async Task RunAsync(DaprRuntime runtime)
    {
        Delete();
        Directory.CreateDirectory(folder);
        var sentry = new Sentry(Path.Combine(folder, "certificates"));
        var started = new List<(TrialProcess Process, string Health)>();
        using var deadline = new CancellationTokenSource(StartTimeout, time);
        try
        {
            var flags = new DaprFlags(sentry, runtime.Version);
            var common = await flags.CommonAsync();
            var ports = FreePorts("placement", "placement-health", "raft", "scheduler", "scheduler-health", "etcd", "peer", "http", "grpc", "internal");
            Start("placement", $"{ports["placement-health"]}/healthz", flags.Placement(ports["placement"], ports["placement-health"], ports["raft"]));
            Start("scheduler", $"{ports["scheduler-health"]}/healthz",
                flags.Scheduler(ports["scheduler"], ports["scheduler-health"], ports["etcd"], ports["peer"], Path.Combine(folder, "scheduler")));
            Start("daprd", $"{ports["http"]}/v1.0/healthz/outbound",
            [
                "--app-id", "trial", "--dapr-http-port", ports["http"], "--dapr-grpc-port", ports["grpc"],
                .. DaprFlags.Sidecar(new(), ports["internal"], ports["placement"], ports["scheduler"], RealSidecars.WriteConfiguration(folder)),
            ]);
            await WaitUntilHealthyAsync(started, deadline.Token);

            void Start(string program, string health, object[] own) =>
                started.Add((new(runtime.Program(program), [.. common, .. own], folder, flags.Environment), $"http://127.0.0.1:{health}"));
        }
        finally
        {
            foreach (var (process, _) in started)
                await process.DisposeAsync();
            await sentry.StopAsync(CancellationToken.None);
            Delete();
        }
    }

    private async Task WaitUntilHealthyAsync(List<(TrialProcess Process, string Health)> started, CancellationToken deadline)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
        var exited = Task.WhenAny(started.Select(one => one.Process.Exited));
        foreach (var (process, health) in started)
            try
            {
                while (!await IsHealthyAsync(http, health, deadline))
                {
                    if (started.Find(one => one.Process.Exited.IsCompleted).Process is { } ended)
                        throw await ended.EndedAsync(deadline);
                    await Task.WhenAny(exited, Task.Delay(PollInterval, time, deadline));
                }
            }
            catch (OperationCanceledException)
            {
                throw new UnusableDaprException($"{process.Name} did not come up within {StartTimeout.TotalSeconds} s");
            }
    }

    private static async Task<bool> IsHealthyAsync(HttpClient http, string url, CancellationToken cancellationToken)
    {
        try
        {
            using var answer = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
            return answer.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>All are held until the last is found, so that none comes twice.</summary>
    private static Dictionary<string, string> FreePorts(params string[] names)
    {
        var listeners = names.ToDictionary(name => name, _ => new TcpListener(IPAddress.Loopback, 0));
        try
        {
            foreach (var listener in listeners.Values)
                listener.Start();
            return listeners.ToDictionary(one => one.Key, one => $"{((IPEndPoint)one.Value.LocalEndpoint).Port}");
        }
        finally
        {
            foreach (var listener in listeners.Values)
                listener.Dispose();
        }
    }

    private void Delete()
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (IOException)
        {
            // There is none, or Windows still holds a file of a killed process. The next trial deletes it then.
        }
    }
}
