using System.Collections.Concurrent;
using Mesh.Gateway;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Joining;
using Mesh.Governance.Members;
using Mesh.Joining;
using Mesh.Joining.Dialling;
using Mesh.Ledger.Signing;
using Mesh.Platform.Paths;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Doors;

/// <summary>The real door of the machine sam and a real gateway, before a test's router.</summary>
internal sealed class DoorLine : IAsyncDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly string _mesh;
    private readonly MachineFolder _folder;
    private readonly TlsIdentity _identity;
    private readonly Entrance _entrance;

    private DoorLine(RouterHost router, bool mayAsk, string[] settings)
    {
        _mesh = router.Node.Genesis?.Mesh ?? "test";
        var ports = Ports.Free(2);   // nobody listens on the first
        using var authority = MeshAuthority.Open(Path.Combine(Data, "authority.pem"), _mesh, TimeProvider.System);
        _folder = MachineFolder.Make(Path.Combine(Data, "joined"), new(_mesh, "sam", authority.Fingerprint, "", new byte[32], [.. ports.Select(port => $"127.0.0.1:{port}")]));
        Certify(authority, Node.Key!, isMachine: false).Dispose();
        _identity = Certify(authority, _folder.Key, isMachine: true);
        using var routerKey = SigningKey.Create("router");
        router.Node.Configuration = Node.Configuration = Configurations.Of(1) with
        {
            Mesh = _mesh,
            Nodes = [new(Node.Name, Node.Key!.Verifier.Text, NodeKind.Worker), new("router", routerKey.Verifier.Text, NodeKind.Router)],
            Machines = [new("sam", _folder.Key.Verifier.Text, [], Own: false) { MayAsk = mayAsk }],
        };

        var builder = WebApplication.CreateBuilder([$"--Mesh:Data={Data}", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={ports[1]}"]);
        builder.Logging.ClearProviders();
        var listener = new GatewayListener();
        listener.Configure(builder);
        builder.Services.AddSingleton(listener).AddSingleton<IMeshNode>(Node).AddSingleton<NodeCertificate>().AddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<CertificateOffice>((_, _) => throw new HttpRequestException("The gateway has its certificate."));
        builder.Services.AddHttpForwarder().AddSingleton<DoorRelay>().Configure<GovernanceOptions>(options => options.NodeUrls = $"router={router.Address}");
        Gateway = builder.Build();

        _entrance = new(_folder, new(_mesh, authority.Fingerprint), _identity, new(TimeProvider.System), Said.Enqueue);
        Door = new(new(_folder.Folder, null, Data, null, settings), _folder, _identity, _entrance, TimeProvider.System, Said.Enqueue);
    }

    /// <summary>The gateway's.</summary>
    public FakeNode Node { get; } = new() { Key = SigningKey.Create(new FakeNode().Name) };

    public WebApplication Gateway { get; }
    public MachineDoor Door { get; }
    public ConcurrentQueue<string> Said { get; } = [];
    public HttpClient Client { get; } = new(new SocketsHttpHandler { MaxResponseDrainSize = 0 }) { Timeout = TimeSpan.FromMinutes(3) };
    public string Data => _data.Path;

    public static async Task<DoorLine> StartAsync(RouterHost router, bool mayAsk = true, params string[] settings)
    {
        var line = new DoorLine(router, mayAsk, settings);
        line.Gateway.MapGateway();
        await line.Gateway.StartAsync();
        line.Door.Open(await MachineDoor.AskAsync(line._entrance, TimeProvider.System, default).WaitAsync(line.Client.Timeout), local: null);
        if (line.Door.IsOpen)
            line.Client.BaseAddress = new(DoorAddress.Find(line.Data)!);
        return line;
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await Door.DisposeAsync();
        await Gateway.DisposeAsync();
        Assert.Null(DoorAddress.Find(Data));
        foreach (var each in new IDisposable[] { _entrance, _identity, _folder, Node.Key!, _data })
            each.Dispose();
    }

    private TlsIdentity Certify(MeshAuthority authority, SigningKey key, bool isMachine)
    {
        var identity = new TlsIdentity(Path.Combine(Data, "nodes", key.Name, "tls.pem"));
        var order = SignedAct.Parse<CertificateOrder>(SignedNote.Sign(identity.OrderOf(_mesh, key.Name), key).ToString()).Act;
        identity.Take(authority.Issue(CertifiedName.Of(_mesh, key.Verifier, isMachine), Convert.FromBase64String(order.TlsKey)));
        return identity;
    }
}
