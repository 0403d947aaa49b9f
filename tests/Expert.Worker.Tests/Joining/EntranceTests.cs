using System.Collections.Concurrent;
using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;
using Mesh.Joining;
using Mesh.Joining.Dialling;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Mesh.Tunnels;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Joining;

/// <summary>A machine at a gateway that answers as a test says.</summary>
public sealed class EntranceTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly TemporaryFolder _folder = new();
    private readonly SigningKey _node = SigningKey.Create("worker-1");
    private readonly TlsIdentity _gateway, _own;
    private readonly MeshAuthority _authority;
    private readonly ConcurrentQueue<int> _tunnels = [], _certificates = [], _joins = [];
    private readonly ConcurrentQueue<string> _said = [];
    private readonly TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WebApplication _app;
    private SslProtocols _protocols;
    private volatile string? _number = MeshProtocol.Text;
    private Func<long> _tell = () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    public EntranceTests()
    {
        (_gateway, _own) = (new(Path.Combine(_folder.Path, "gateway.pem")), new(Path.Combine(_folder.Path, "own.pem")));
        _authority = MeshAuthority.Open(Path.Combine(_folder.Path, "authority.pem"), "lab", TimeProvider.System);
        _gateway.Take(Issue(SignedNote.Sign(_gateway.OrderOf("lab", "worker-1"), _node).ToString(), _node, isMachine: false));
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(https =>
        {
            https.ServerCertificate = _gateway.Certificate;
            https.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
            https.AllowAnyClientCertificate();
            https.OnAuthenticate = (_, options) => options.EnabledSslProtocols = _protocols;
        })));
        _app = builder.Build();
        _app.MapGet("/mesh", (HttpResponse response) =>
        {
            response.Headers[MeshProtocol.Header] = _number;
            return new MeshFacts(_tell(), 5, 1);
        });
        _app.MapPost("/machines", () => Results.Problem("governance says so", statusCode: _joins.TryDequeue(out var status) ? status : 500));
        _app.MapPost("/pairing/resignations", () => _joins.TryDequeue(out var status) ? Results.StatusCode(status)
            : Results.Json(new ResignationAnswer(Removed: true)));
        _app.MapPost("/certificates", CertifyAsync);
        _app.MapGet("/tunnel", (HttpContext context, CancellationToken cancellationToken) => OpenAsync(context, cancellationToken));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Resigning_says_whether_the_mesh_has_removed_the_machine()
    {
        var folder = Path.Combine(_folder.Path, "leaver");
        Assert.False(await Admission.ResignAsync(folder, CancellationToken.None));
        MachineFolder.Make(folder, new("lab", "sam", _authority.Fingerprint, "", [], [new Uri(_app.Urls.Single()).Authority])).Dispose();
        _joins.Enqueue(404);
        Assert.False(await Admission.ResignAsync(folder, CancellationToken.None));
        Assert.True(await Admission.ResignAsync(folder, CancellationToken.None));
        await _app.StopAsync();
        Assert.False(await Admission.ResignAsync(folder, CancellationToken.None));
    }

    /// <summary>The gateway has not heard of the machine yet, or its certificate is an old one, and just then governance is away.</summary>
    [Theory, InlineData(401), InlineData(403)]
    public async Task One_that_a_gateway_does_not_take_asks_governance_until_it_answers(int status)
    {
        _tunnels.Enqueue(status);
        _certificates.Enqueue(503);
        using var leave = new CancellationTokenSource();
        var serving = ServeAsync(leave.Token);
        Assert.Same(_connected.Task, await Task.WhenAny(serving, _connected.Task).WaitAsync(Limit));
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
    }

    [Theory, InlineData(null, "Upgrade the mesh's home:"), InlineData(MeshProtocol.Number + 1, "Upgrade this machine:")]
    public Task One_whose_home_has_another_protocol_says_so_and_connects_after_the_upgrade(int? number, string sentence)
    {
        _number = number?.ToString(System.Globalization.CultureInfo.InvariantCulture);
        var time = new TestClock();
        return EnterAsync(Address, async entrance =>
        {
            using var leave = new CancellationTokenSource(Limit);
            var serving = entrance.ServeAsync(new(), leave.Token);
            await Signals.UntilAsync(() => AloneNote.Read(Path.Combine(_folder.Path, "sam")) is not null);
            Assert.StartsWith(sentence, Assert.Single(_said));
            Assert.Empty(entrance.Gateways);

            _number = MeshProtocol.Text;
            await time.EndPauseAsync(IsBetweenDials);

            Assert.Same(_connected.Task, await Task.WhenAny(serving, _connected.Task));
            Assert.Equal([Address], entrance.Gateways);
            await leave.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        }, time);
    }

    [Fact]
    public async Task One_that_governance_does_not_know_gives_up()
    {
        _tunnels.Enqueue(403);
        _certificates.Enqueue(404);
        var refused = await Assert.ThrowsAsync<JoinRefusedException>(() => ServeAsync(CancellationToken.None).WaitAsync(Limit));
        Assert.Equal("governance says 404", refused.Message);
    }

    /// <summary>Else the mesh would never hear of the other models that it has come back with.</summary>
    [Fact]
    public async Task One_that_comes_back_while_governance_is_away_waits_for_its_word()
    {
        _own.Take(Issue(SignedNote.Sign(_own.OrderOf("lab", "sam"), _node).ToString(), _node, isMachine: true));
        _joins.Enqueue(503);
        _joins.Enqueue(404);
        var joining = EnterAsync(Address, entrance => entrance.JoinAsync([ExpertId.Parse("sam.code")], null, CancellationToken.None));
        Assert.Equal("governance says so", (await Assert.ThrowsAsync<JoinRefusedException>(() => joining.WaitAsync(Limit))).Message);
    }

    [Fact]
    public async Task One_that_sees_a_restored_home_leaves_the_old_one_and_refuses_it_after_a_restart()
    {
        using var restored = CertificateOf("authority.pem", home: 7);
        using var earlier = CertificateOf("authority.pem", home: 6);
        using var foreign = CertificateOf("foreign.pem", home: 8);
        await EnterAsync(Address, async entrance =>
        {
            using var leave = new CancellationTokenSource();
            var serving = entrance.ServeAsync(new(new FakeTimeProvider()), leave.Token);
            await _connected.Task.WaitAsync(Limit);
            Assert.False(entrance.Accepts(foreign));
            Assert.Equal([Address], entrance.Gateways);
            Assert.True(entrance.Accepts(restored));
            Assert.Empty(entrance.Gateways);
            await Signals.UntilAsync(() => _said.Any(line => line.Contains("is an old home")));
            Assert.Single(_said, line => line.Contains("is still running"));
            await leave.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        });
        await EnterAsync(Address, async entrance =>
        {
            var fetching = entrance.AnyAsync(gateway => gateway.OffersAsync(CancellationToken.None), CancellationToken.None);
            Assert.Contains("is an old home", (await Assert.ThrowsAsync<HttpRequestException>(() => fetching)).Message);
            Assert.Equal([false, false, false, true], new[] { null, _gateway.Certificate, earlier, restored }.Select(entrance.Accepts));
        });

        X509Certificate2 CertificateOf(string file, long home)
        {
            new HomeNumber(home).Write(Path.Combine(_folder.Path, HomeNumber.FileName));
            using var authority = MeshAuthority.Open(Path.Combine(_folder.Path, file), "lab", TimeProvider.System);
            var key = _gateway.Certificate!.PublicKey.ExportSubjectPublicKeyInfo();
            return X509CertificateLoader.LoadCertificate(authority.Issue(CertifiedName.Of("lab", _node.Verifier, isMachine: false), key));
        }
    }

    [Fact]
    public async Task A_gateway_that_it_hears_of_later_is_dialled_and_kept()
    {
        using var leave = new CancellationTokenSource();
        var gone = $"127.0.0.1:{Ports.Free(1)[0]}";
        var serving = EnterAsync(gone, entrance =>
        {
            var dialling = entrance.ServeAsync(new(), leave.Token);
            entrance.OnGateways([Address]);
            return dialling;
        });
        Assert.Same(_connected.Task, await Task.WhenAny(serving, _connected.Task).WaitAsync(Limit));
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        using var folder = MachineFolder.Open(Path.Combine(_folder.Path, "sam"))!;
        Assert.Equal([gone, Address], folder.Joined.Gateways);
    }

    [Fact]
    public async Task A_gateway_that_cannot_be_reached_is_not_mentioned_while_another_one_can()
    {
        using var leave = new CancellationTokenSource();
        var serving = EnterAsync(Address, entrance =>
        {
            entrance.OnGateways([$"127.0.0.1:{Ports.Free(1)[0]}"]);
            return entrance.ServeAsync(new(), leave.Token);
        });
        await Signals.UntilAsync(() => !_said.IsEmpty);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
        Assert.Equal([$"Connected to {Address}."], _said);
    }

    [Fact]
    public async Task A_new_machine_waits_for_as_long_as_the_queue_is_full()
    {
        foreach (var status in Enumerable.Repeat(429, 10).Append(404))
            _joins.Enqueue(status);
        var token = new JoinToken("lab", "sam", _authority.Fingerprint, new('0', 64), new byte[32], [Address]);
        var time = new TestClock();
        var joining = EnterAsync(Address, entrance => entrance.JoinAsync([ExpertId.Parse("sam")], token, CancellationToken.None), time);
        // Timeouts are longer.
        await Assert.ThrowsAsync<JoinRefusedException>(() => time.RunUntilAsync(joining, pause => pause <= TimeSpan.FromSeconds(5)));
        Assert.Single(_said);
    }

    [Fact]
    public async Task Connections_that_end_at_once_are_dialled_with_growing_pauses()
    {
        using var leave = new CancellationTokenSource(Limit);
        var (listener, time, pauses) = (new DialledListener(), new TestClock(), new List<TimeSpan>());
        var serving = EnterAsync(Address, entrance => entrance.ServeAsync(listener, leave.Token), time);
        for (var count = 0; count < 5; count++)
        {
            if (count > 0)
                pauses.Add(await time.EndPauseAsync(IsBetweenDials));
            await (await listener.AcceptAsync(leave.Token))!.DisposeAsync();
        }
        Assert.Contains(pauses, pause => pause.TotalMilliseconds is > 200 and <= 800);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
    }

    [Fact]
    public async Task After_an_hour_it_takes_a_new_certificate()
    {
        _own.Take(Issue(SignedNote.Sign(_own.OrderOf("lab", "sam"), _node).ToString(), _node, isMachine: true));
        var (first, time) = (_own.Certificate, new TestClock());
        using var leave = new CancellationTokenSource(Limit);
        var serving = EnterAsync(Address, entrance => entrance.ServeAsync(new(), leave.Token), time);
        await _connected.Task.WaitAsync(Limit);
        Assert.Same(first, _own.Certificate);
        time.Advance(TimeSpan.FromHours(1));
        await Signals.UntilAsync(() => !ReferenceEquals(first, _own.Certificate) || serving.IsCompleted, also: () => serving);
        Assert.NotSame(first, _own.Certificate);
        await leave.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => serving);
    }

    /// <summary>It is hours ahead, and the first connection takes as long as half a lease.</summary>
    [Fact]
    public async Task A_wrong_clock_is_set_to_what_a_quick_answer_says()
    {
        var own = new FakeTimeProvider(new(2027, 1, 15, 12, 0, 0, TimeSpan.Zero));
        var slow = TimeSpan.FromSeconds(3);
        _tell = () =>
        {
            var told = own.GetUtcNow().AddHours(-5).ToUnixTimeMilliseconds();
            own.Advance(slow);
            slow = TimeSpan.Zero;
            return told;
        };
        var clock = new MeshClock(own);
        using var gateway = new GatewayClient(Address, new("lab", _authority.Fingerprint), _own, clock);
        await gateway.AskAsync(CancellationToken.None);
        Assert.Equal(TimeSpan.FromHours(-5), clock.Ahead);
    }

    [Fact]
    public async Task A_gateway_that_has_only_TLS_1_2_as_a_Mac_is_reached()
    {
        _protocols = SslProtocols.Tls12;
        using var gateway = new GatewayClient(Address, new("lab", _authority.Fingerprint), _own, new(TimeProvider.System));
        Assert.NotNull(await gateway.AskAsync(CancellationToken.None));
    }

    [Fact]
    public async Task A_gateway_is_dialled_without_the_proxy()
    {
        var before = HttpClient.DefaultProxy;
        // Dead, and for this gateway alone: other tests run in this process.
        HttpClient.DefaultProxy = new WebProxy($"http://127.0.0.1:{Ports.Free(1)[0]}", false, [$"^(?!https://{Address}$)"]);
        try
        {
            using var gateway = new GatewayClient(Address, new("lab", _authority.Fingerprint), _own, new(TimeProvider.System));
            Assert.NotNull(await gateway.AskAsync(CancellationToken.None));
        }
        finally
        {
            HttpClient.DefaultProxy = before;
        }
    }

    [Fact]
    public async Task After_a_move_the_old_address_goes_and_the_proved_one_stays()
    {
        using var folder = MachineFolder.Make(_folder.Path, new("lab", "sam", _authority.Fingerprint, new('0', 64), new byte[32], ["old.invalid:1"]));
        var addresses = new GatewayAddresses(folder, TimeProvider.System, _said.EnqueueAndRaise);
        await addresses.MoveAsync([$"127.0.0.1:{Ports.Free(1)[0]}", Address], CancellationToken.None);
        Assert.Equal([Address, "old.invalid:1"], addresses.BestFirst);
        addresses.Add(["new.invalid:1"]);
        Assert.Equal([Address, "new.invalid:1"], addresses.All);
        addresses.Replace([.. Enumerable.Range(1, 30).Select(port => $"new.invalid:{port}")]);
        Assert.Equal((Address, JoinToken.MostGateways), (addresses.All[0], addresses.All.Count));
    }

    public Task InitializeAsync() => _app.StartAsync();

    public async Task DisposeAsync()
    {
        await _app.DisposeAsync();
        _authority.Dispose();
        _gateway.Dispose();
        _own.Dispose();
        _node.Dispose();
        _folder.Dispose();
    }

    private string Address => new Uri(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First()).Authority;

    /// <summary>The first four such pauses are shorter than all others.</summary>
    private static bool IsBetweenDials(TimeSpan pause) => pause < TimeSpan.FromSeconds(1);

    private Task ServeAsync(CancellationToken cancellationToken) => EnterAsync(Address, entrance => entrance.ServeAsync(new(), cancellationToken));

    private async Task EnterAsync(string gateway, Func<Entrance, Task> enter, TimeProvider? time = null)
    {
        using var folder = MachineFolder.Make(Path.Combine(_folder.Path, "sam"), new("lab", "sam", _authority.Fingerprint, new('0', 64), new byte[32], [gateway]));
        using var entrance = new Entrance(folder, new("lab", _authority.Fingerprint), _own, new(time ?? TimeProvider.System), _said.EnqueueAndRaise);
        await enter(entrance);
    }

    private async Task<IResult> CertifyAsync(HttpRequest request)
    {
        if (_certificates.TryDequeue(out var status))
            return Results.Problem($"governance says {status}", statusCode: status);
        using var reader = new StreamReader(request.Body);
        using var sam = SigningKey.Create("sam");
        var certificate = Convert.ToBase64String(Issue(await reader.ReadToEndAsync(), sam, isMachine: true));
        return Results.Json(new { certificate, gateways = Array.Empty<string>() });
    }

    private async Task<IResult> OpenAsync(HttpContext context, CancellationToken cancellationToken)
    {
        if (_tunnels.TryDequeue(out var status))
            return Results.Problem($"the gateway says {status}", statusCode: status);
        await using var stream = await context.Features.Get<IHttpUpgradeFeature>()!.UpgradeAsync();
        _connected.TrySetResult();
        await ((Task)stream.ReadAsync(new byte[1], cancellationToken).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Results.Empty;
    }

    /// <param name="order">Signed by whoever asks.</param>
    private byte[] Issue(string order, SigningKey of, bool isMachine) =>
        _authority.Issue(CertifiedName.Of("lab", of.Verifier, isMachine), Convert.FromBase64String(SignedAct.Parse<CertificateOrder>(order).Act.TlsKey));
}
