using System.Net;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Door;
using Mesh.Gateway;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Doors;

/// <summary>A door, a <see cref="Cable"/> and a gateway's relay between two routers. The door's clock moves only when a test moves it.</summary>
internal sealed class CabledDoor : IDoorMachine, IStartupFilter, IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly DoorServer _door;
    private WebApplication _gateway = null!;
    private Task? _running;
    private int _probes;

    public CabledDoor()
    {
        var port = Ports.Free(1)[0];
        _door = new(new ConfigurationBuilder().Build(), forwarder =>
            new(forwarder, new() { ConnectCallback = Cable.ConnectAsync, UseProxy = false }, () => [Gateway], "Away."), Time);
        Assert.True(_door.TryListen(port));
        Client.BaseAddress = new($"http://127.0.0.1:{port}");
    }

    public Uri Gateway { get; private set; } = null!;
    public FakeNode Node { get; } = new() { Key = SigningKey.Create(new FakeNode().Name) };
    public Cable Cable { get; } = new();
    public FakeTimeProvider Time { get; } = new();
    public HttpClient Client { get; } = new() { Timeout = TimeSpan.FromMinutes(2) };
    public bool CanAnswer { get; set; } = true;
    public bool IsExpired { get; set; }

    public string? OnlyHere { get; set; }
    public bool IsAlone { get; private set; }
    public int LocalRequests { get; private set; }
    public int Probes => Volatile.Read(ref _probes);

    public bool MayAnswerAlone => true;
    public bool HasOwnModels => OnlyHere is not null;

    /// <summary>Gets each request before the local router does.</summary>
    public Action<HttpContext>? BeforeRouter { get; set; }

    /// <summary>Puts the door before a router, which keeps a port of its own. Without this call, nothing is behind the door.</summary>
    public void AddTo(WebApplicationBuilder router)
    {
        router.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _door.AddTo(router);
        router.Services.AddSingleton<IDoorMachine>(this).AddSingleton<IStartupFilter>(this);
        _running = Task.CompletedTask;
    }

    public async Task<CabledDoor> StartAsync(Uri home, FakeNode homeNode)
    {
        var key = Node.Key!.Verifier.Text;
        using SigningKey routerKey = SigningKey.Create("router"), machineKey = SigningKey.Create("sam");
        var machine = new Machine("sam", machineKey.Verifier.Text, [], Own: true);
        homeNode.Configuration = Node.Configuration = Configurations.Of(1) with
        {
            Nodes = [new(Node.Name, key, NodeKind.Worker), new("router", routerKey.Verifier.Text, NodeKind.Router)],
            Machines = [machine],
        };
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<IMeshNode>(Node).AddSingleton(TimeProvider.System).AddHttpForwarder().AddSingleton<DoorRelay>();
        builder.Services.Configure<GovernanceOptions>(options => options.NodeUrls = $"router={home}");
        (_gateway = builder.Build()).Run(async context =>
        {
            await (IsExpired ? DoorErrors.SendAsync(context, 403, "certificate_required", DoorErrors.NoCertificate)
                : context.RequestServices.GetRequiredService<DoorRelay>().SendAsync(context, machine, new()));
            if (context.Request.Path == DoorProof.ProbePath)
                Interlocked.Increment(ref _probes);
        });
        await _gateway.StartAsync();
        Gateway = new(_gateway.Urls.First());
        _running ??= _door.RunAsync(_stop.Token);
        return this;
    }

    public static StringContent Json(string body) => new(body, Encoding.UTF8, "application/json");

    /// <summary>Reads a response to its clean end. Time passes while the cable is frozen.</summary>
    public async Task<string> AskAsync(string path, string body)
    {
        var asking = Client.PostAsync(path, Json(body));
        while (await Task.WhenAny(asking, Task.Delay(2)) != asking)
            if (Cable.Now == Outage.Frozen && !IsAlone)
                Time.Advance(TimeSpan.FromMilliseconds(250));
        using var response = await asking;
        Assert.False(response.Headers.Contains(DoorJournal.Header));
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Mends the cable, and waits until the door has found the home again.</summary>
    public async Task MendAsync()
    {
        Time.Advance(TimeSpan.FromSeconds(10));   // ends the probes that hang
        Cable.Fail(Outage.None);
        await Eventually.HoldsAsync(() =>
        {
            Time.Advance(TimeSpan.FromMilliseconds(250));
            return !IsAlone;
        });
    }

    bool IDoorMachine.CanAnswer(string? model) => CanAnswer;

    public bool IsOnlyHere(string model) => model == OnlyHere;

    public ValueTask<bool> IsConnectedAsync(CancellationToken cancellationToken) => new(true);

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use((context, router) =>
    {
        if (context.Features.Get<OwnDoorRequest>() is not null)
            LocalRequests++;
        BeforeRouter?.Invoke(context);
        return router(context);
    }));

    public void OnAlone(bool isAlone) => IsAlone = isAlone;

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _stop.CancelAsync();
        await _running!.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _door.Dispose();
        await _gateway.DisposeAsync();
        Node.Key!.Dispose();
    }
}
