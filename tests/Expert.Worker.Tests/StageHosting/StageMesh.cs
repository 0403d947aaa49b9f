using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Inference.Chains;
using Mesh.Joining;
using Mesh.Joining.Dialling;
using Mesh.Joining.Fetching;
using Mesh.Joining.Lending;
using Mesh.Joining.Replicas;
using Mesh.Runner.Experts;
using Mesh.Splitting.Stages;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static Expert.Worker.Tests.TestStages;

namespace Expert.Worker.Tests.StageHosting;

/// <summary>A worker, and the server of <c>mesh join</c> at the other end of a tunnel.</summary>
internal sealed class StageMesh : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DialledListener _listener = new();
    private readonly List<TcpClient> _lines = [];

    public string[] Settings { get; init; } = [];

    public bool IsOwn { get; init; } = true;

    /// <summary>The machine's only model, if any.</summary>
    public string? Serves { get; init; }

    /// <summary>It has chosen that by itself.</summary>
    public bool IsFetched { get; init; }

    public WorkerApp Worker { get; private set; } = null!;

    public WebApplication Machine { get; private set; } = null!;

    public FakeNode Node { get; } = new() { NeedsLease = true };

    public ConcurrentQueue<string> Said { get; } = [];

    public IStageHosts Hosts => Worker.Services.GetRequiredService<IStageHosts>();

    public MachineTunnel Tunnel => Worker.Services.GetRequiredService<MachineTunnels>().Find("sam")!;

    public static async Task<StageChain> LinkAsync(IStage front, IStage back)
    {
        var chain = new StageChain(
            [new(await front.ConnectAsync(default), Front.Layers), new(await back.ConnectAsync(default), Back.Layers)], new(Model.Width, IsExact: true), back.Card.VocabularySize,
            TimeProvider.System);
        await chain.Opened.WaitAsync(Limit);
        return chain;
    }

    public IStageHost Host(bool isJoined) => Hosts.All.Single(host => host.IsJoined == isJoined);

    public string[] Files(bool isJoined) => Directory.GetFiles(Path.Combine(_folder.Path, isJoined ? "sam" : "worker", "stages"), "*.gguf");

    public async Task<StageMesh> StartAsync()
    {
        string[] settings = [$"--Mesh:Worker:MemoryBudget={Budget}", "--Mesh:Worker:Standby=false", $"--Mesh:ModelRoots={Checkout.Models}", .. Settings];
        Worker = await WorkerApp.StartAsync(null, [$"--Mesh:Data={Path.Combine(_folder.Path, "worker")}", .. settings]);
        var folder = Path.Combine(_folder.Path, "sam");
        var options = new JoinOptions(folder, IsFetched ? ModelFetcher.CatalogueIn(Path.Combine(folder, "fetched")) : ServedModels.None, folder, null, settings)
        {
            Hooks = new() { Configure = builder => builder.Services.AddSingleton<IMeshNode>(Node) },
        };
        ExpertSpec[] specs = Serves is null ? [] : [Checkout.Spec(Serves) with { Id = ExpertId.Parse("sam") }];
        Machine = JoinedWorker.Build(options, "sam", specs, new(0, 5, 1), new(TimeProvider.System), _listener, Said.EnqueueAndRaise);
        Machine.Use(Machine.Services.GetRequiredService<MeshWork>().InvokeAsync);
        Machine.MapExpertNews(_ => { });
        Machine.MapStages();
        Machine.MapPost("/experts/sam/stream", context => context.Request.Body.CopyToAsync(Stream.Null));
        await Machine.Services.GetRequiredService<IHardwareSource>().Found;
        await Machine.Services.GetRequiredService<JoinedExperts>().LoadAsync();
        await Machine.StartAsync();
        await DialAsync(Worker);
        return this;
    }

    public async Task DialAsync(WorkerApp worker)
    {
        var sam = new Machine("sam", "", [ExpertId.Parse("sam")], IsOwn);
        Node.Configuration = worker.Node.Configuration = new() { Mesh = "lab", Version = 2, Machines = [sam] };
        using var port = new TcpListener(IPAddress.Loopback, 0);
        port.Start();
        var dialled = new TcpClient { NoDelay = true };
        await dialled.ConnectAsync((IPEndPoint)port.LocalEndpoint);
        var accepted = await port.AcceptTcpClientAsync();
        accepted.NoDelay = true;
        _lines.AddRange(dialled, accepted);
        var tunnels = worker.Services.GetRequiredService<MachineTunnels>();
        _ = _listener.ServeAsync(dialled.GetStream(), default);
        _ = tunnels.HoldAsync(sam, accepted.GetStream(), default);
        await Signals.UntilAsync(
            () => IsOwn ? worker.Services.GetRequiredService<IStageHosts>().All.Count == 2 : tunnels.Find("sam")?.Experts is [{ Model: not null }],
            also: () => NextChange(worker));
    }

    /// <summary>For a condition on what the machine has said, its tunnel or the worker's hosts.</summary>
    public Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        Signals.UntilAsync(holds, what, () => NextChange(Worker));

    public void Cut() => _lines.ForEach(line => line.Dispose());

    public async ValueTask DisposeAsync()
    {
        Cut();
        await Task.WhenAll(Worker.StopAsync(), Machine.StopAsync());
        await Machine.DisposeAsync();
        await Worker.DisposeAsync();
        _folder.Dispose();
    }

    private static Task NextChange(WorkerApp worker) => Task.WhenAny(
        worker.Services.GetRequiredService<IStageHosts>().Changed, worker.Services.GetRequiredService<MachineTunnels>().NextChange());
}
