using Mesh.Governance.Http.Hosting;
using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Mesh.Hosting.Stopping;
using Mesh.Hosting.Terminal;
using Mesh.Platform.Network;
using Mesh.Platform.Paths;
using Mesh.Platform.Processes;
using Mesh.Platform.Status;
using Microsoft.Extensions.Configuration;

namespace Mesh.Hosting.Serve;

/// <summary>The host of <c>mesh serve</c>: AppHost's services in this process, and the models in a child. It starts, restarts and stops them.</summary>
public sealed class ServeHost : IDisposable
{
    private const string SidecarName = "dapr";

    /// <summary>More than any service waits for its last requests.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(45);

    private readonly ServePlan _plan;
    private readonly ServeTerminal _terminal;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<WorkerProcess> _children = [];
    private readonly List<Part> _runners, _first = [], _later = [];
    private readonly TaskCompletionSource _isLate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Part _sidecar;
    private StartException? _fault;
    private NetworkEndpoint? _network;
    private SignInLink? _link;

    private ServeHost(ServePlan plan, IServePrograms programs, IConfiguration configuration, string data, TimeProvider time)
    {
        (_plan, _time) = (plan, time);
        _terminal = new([.. plan.Apps.Select(app => app.Name), SidecarName], Verbosity.Read(configuration), time);
        _sidecar = new(SidecarName, new($"http://127.0.0.1:{plan.Router.SidecarHttp}/v1.0/healthz/outbound"),
            (output, stop) => programs.RunSidecarAsync(plan.SidecarArguments, new(SidecarLevels, output, stop)), _terminal, time);
        var isGovernanceFirst = LateStart.NeedsGovernanceFirst(configuration);
        _runners = [.. plan.Workers.Zip(plan.RunnerPorts, (worker, port) => InChild(worker, port, data, isGovernanceFirst))];
        _first.Add(InProcess(plan.Router, run => programs.RunRouterAsync(plan.HostsExperts ? plan.RunnerPorts : null, _network, run)));
        if (!plan.HasReplicas)
            (isGovernanceFirst ? _first : _later).Add(InProcess(plan.Workers[1], programs.RunWorkerAsync));
        if (plan.Governance is { } governance)
            (isGovernanceFirst ? _first : _later).Add(InProcess(governance, programs.RunGovernanceAsync));
        if (plan.Agent is { } agent)
            _later.Add(InProcess(agent, programs.RunAgentAsync));
    }

    /// <summary>Runs the mesh until it is asked to stop.</summary>
    /// <param name="words">Models and settings.</param>
    /// <exception cref="StartException">It cannot start, or a service said that a setting is wrong.</exception>
    public static async Task RunAsync(string[] words, IServePrograms programs, TimeProvider time)
    {
        var configuration = new ConfigurationBuilder().AddEnvironmentVariables().AddCommandLine(Arguments.Read(words)).Build();
        var network = await NetworkSettings.ReadAsync(configuration, time, CancellationToken.None);
        var mesh = await MeshStart.ReadAsync(configuration, Installation.Root, time);
        if (mesh.Receivers.Count > 0)
            ServeReceivers.Prepare(mesh, network, configuration, programs);
        using var folder = MeshStart.HoldData(configuration, mesh);
        using var ports = new PrivatePorts();
        var plan = new ServePlan(mesh, configuration, Installation.Root, ports, programs.CheckSidecarData);
        using var host = new ServeHost(plan, programs, configuration, mesh.Data, time);
        if (network is not null)
        {
            host._network = network.EndpointOf(mesh, configuration);
            var hasKey = HostApiKey.Apply(host._network.KeysFile, configuration);
            host._link = hasKey ? SignInLink.None(host._network, network.Names)
                : SignInLink.Publish(host._network, network.Names, mesh.Data, configuration, programs.DrawCode);
        }
        else if (configuration[HostApiKey.Setting] is { Length: > 0 })
            throw new StartException($"{HostApiKey.Name} needs --host with a network address.");
        else if (LockedOut.Find(mesh.Data, configuration) is { } phones)
            host._link = new([phones.Message, phones.Remedy], []);
        // The sidecar, Dapr's clients and the child all read these from the environment.
        foreach (var (name, value) in MeshStart.MakeTokens(configuration).Append((StatusLine.Variable, "true")))
            Environment.SetEnvironmentVariable(name, value);
        using var requests = new StopRequests(mesh.Data, host._stopping.Cancel, host._terminal.Screen, time);
        RouterAddress.Write(mesh.Data, host._plan.Router.Address);
        await host.RunAsync();
    }

    public void Dispose() => _terminal.Dispose();

    private async Task RunAsync()
    {
        _terminal.Progress.SayStarting([.. _plan.Apps.Select(app => app.Name), SidecarName]);
        try
        {
            await StartAsync(_stopping.Token);
            await Task.Delay(Timeout.Infinite, _stopping.Token);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            _terminal.Screen.OnStopping();
        }
        // Services end before their sidecar: without it they could not say goodbye.
        await StopAsync([.. _runners, .. _first, .. _later]);
        await StopAsync([_sidecar]);
        _terminal.Screen.OnStopped();
        if (_fault is not null)
            throw _fault;
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        _runners.ForEach(Start);
        _first.ForEach(Start);
        Start(_sidecar);
        using var http = new HttpClient(HttpHandlers.Direct());
        (string Name, Task Up)[] first = [.. _first.Append(_sidecar).Select(part => (part.Name, UpAsync(part, _terminal.News.FirstReport)))];
        var late = StartLateAsync(Task.WhenAll(first.Select(start => start.Up)), cancellationToken);
        try
        {
            await _terminal.Progress.FollowAsync(
                [.. first, .. _runners.Concat(_later).Select(part => (part.Name, UpAsync(part, late)))], Addresses, () => null, cancellationToken);
            _terminal.Screen.Draw(_link?.Code ?? []);
        }
        finally
        {
            // No service may begin after the stop has passed it.
            await late.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // Asking earlier would only take the processor from the first answer.
        async Task UpAsync(Part part, Task mayAsk)
        {
            await mayAsk.WaitAsync(cancellationToken);
            await _terminal.Progress.SayUpAsync(part.Name, part.WaitUntilHealthyAsync(http, cancellationToken));
        }
    }

    private async Task StartLateAsync(Task firstAreUp, CancellationToken cancellationToken)
    {
        await LateStart.WaitAsync(async limit =>
        {
            await firstAreUp.WaitAsync(limit);
            return [Environment.ProcessId, .. _children.Select(child => child.ProcessId)];
        }, _time, cancellationToken);
        _isLate.SetResult();
        _later.ForEach(Start);
    }

    private async void Start(Part part)
    {
        try
        {
            await part.RunAsync();
        }
        catch (StartException fault)
        {
            Interlocked.CompareExchange(ref _fault, fault, null);
            await _stopping.CancelAsync();
        }
    }

    private async Task StopAsync(Part[] parts) =>
        await Task.WhenAll(parts.Select(part => part.StopAsync())).WaitAsync(StopTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private IEnumerable<string> Addresses() =>
        [$"  Router:    {_plan.Router.Address}", $"  gRPC:      127.0.0.1:{_plan.GrpcPort}", .. _link?.Lines ?? []];

    private Part InProcess(ServeApp app, Func<ProgramRun, Task<int>> run) => PartOf(app, (output, stop) => run(new(
        _plan.VariablesOf(app).ToDictionary(variable => variable.Key.Replace("__", ":"), string? (variable) => variable.Value), output, stop)));

    private Part InChild(ServeApp app, int port, string data, bool needsLease)
    {
        var (variables, (tag, value)) = (_plan.VariablesOf(app), ProcessTags.Of(app.Name, data));
        variables[tag] = value;
        var child = new WorkerProcess(variables, port, _isLate.Task, _time);
        _children.Add(child);
        return PartOf(app, async (output, stop) =>
        {
            var mayBeHalted = needsLease || _plan.Apps.Any(node => MeshNodeHosting.HasStoredHalt(data, node.Name));
            // After a crash the router knows what is needed. With replicas, it also chooses the worker.
            var how = mayBeHalted ? ChildStart.WorkerFirst
                : child.ProcessId == 0 && _plan is { HasReplicas: false, HostsExperts: true } ? ChildStart.ModelFirst : ChildStart.Idle;
            var code = await child.RunAsync(how, output, stop);
            ProcessTags.KillLeftBehind(app.Name, data);
            return code;
        });
    }

    private Part PartOf(ServeApp app, Func<Action<string, bool>, CancellationToken, Task<int>> run) =>
        new(app.Name, new($"{app.Address}/health"), run, _terminal, _time);

    /// <summary>It warns of every app that restarts, which the terminal has said already.</summary>
    private static Dictionary<string, string?> SidecarLevels => new() { ["Logging:LogLevel:Dapr.Sidecar.Hosting.AppMonitor"] = "Error" };
}
