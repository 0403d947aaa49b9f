using System.Net;
using System.Security.Cryptography;
using Mesh.Platform.Discovery;

namespace Mesh.Platform.Tests.Discovery;

public sealed class DiscoveryTests
{
    private const string OneQuestion = "000000000001000000000000", OneRecord = "000084000000000100000000";
    private static readonly Announcement Lab = new("läb.one", new('a', 64), "worker-1", 8443);
    private static readonly IPAddress Address = IPAddress.Parse("192.0.2.1");

    [Fact]
    public void An_announcement_is_read_as_it_was_written() =>
        Assert.Equal([(Lab.Mesh, Lab.Authority, new IPEndPoint(Address, 8443))], Announcement.In(DnsReader.Read(Lab.ToMessage([Address]).ToBytes())!));

    [Fact]
    public void A_goodbye_announces_nothing() => Assert.Empty(Announcement.In(DnsReader.Read(Lab.ToMessage([Address], 0).ToBytes())!));

    [Fact]
    public void A_compressed_name_is_read() =>
        Assert.Equal("b.a", DnsReader.Read(Convert.FromHexString(OneRecord + "016100000c00010000007800040162c00c"))!.Records[0].Target);

    [Theory]
    [InlineData(OneQuestion + "c00c000c0001")]   // a pointer to itself
    [InlineData(OneQuestion + "ffff000c0001")]   // a pointer beyond the end
    [InlineData(OneQuestion + "80")]
    [InlineData(OneRecord + "000001000100000078000201020304")]   // an address that is longer than its record
    [InlineData("00000000ffffffffffffffff")]
    public void A_malformed_packet_is_dropped(string hex) => Assert.Null(DnsReader.Read(Convert.FromHexString(hex)));

    [Fact]
    public void No_cut_or_changed_packet_throws()
    {
        var (whole, random) = (Lab.ToMessage([Address]).ToBytes(), new Random(72));
        Assert.All(Enumerable.Range(0, whole.Length), length => Assert.Null(DnsReader.Read(whole.AsMemory(0, length))));
        for (var round = 0; round < 5000; round++)
        {
            byte[] packet = [.. whole];
            for (var changes = random.Next(1, 5); changes > 0; changes--)
                packet[random.Next(packet.Length)] = (byte)random.Next(256);
            if (DnsReader.Read(packet) is { } message)
                Assert.All(Announcement.In(message), gateway => Assert.Matches("^[0-9a-f]{64}$", gateway.Authority));
        }
    }

    [Theory, InlineData("192.0.2.127", true), InlineData("192.0.2.128", false), InlineData("198.51.100.1", false)]
    public void A_subnet_ends_at_its_prefix(string other, bool isIn) =>
        Assert.Equal(isIn, new LanInterface(1, Address, 25, true).IsInSubnet(IPAddress.Parse(other)));

    [Fact, Trait("Suite", "Full")]
    public async Task A_question_from_a_free_port_gets_a_unicast_answer()
    {
        Assert.Equal(IPAddress.Loopback, LanInterface.All()[0].Address);
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var running = new MeshResponder(Lab, LanInterface.All, _ => { }, TimeProvider.System).RunAsync(stop.Token);
        using var socket = new MulticastSocket(LanInterface.All(), hasOwnPort: true);
        var answers = new List<DnsMessage>();
        socket.Send(new(IsAnswer: false, [new(Lab.ToMessage([]).Records[1].Name, DnsType.Srv)], []) { Id = 4711 }, socket.Joined[0]);
        while (answers.Count == 0)
            await socket.ListenAsync(TimeSpan.FromSeconds(0.1), (answer, _, _) => answers.Add(answer), TimeProvider.System, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal((4711, 1, Lab.Authority), (answers[0].Id, answers[0].Questions.Length, Announcement.In(answers[0]).First().Authority));
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Two_meshes_of_one_name_are_found_on_an_interface_that_comes_late()
    {
        Assert.Equal(IPAddress.Loopback, LanInterface.All()[0].Address);
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var announced = new SemaphoreSlim(0);
        LanInterface[] cards = [];
        string[] authorities = [RandomNumberGenerator.GetHexString(64, lowercase: true), RandomNumberGenerator.GetHexString(64, lowercase: true)];
        var running = Task.WhenAll(authorities.Select(authority =>
            new MeshResponder(Lab with { Authority = authority }, () => cards, OnChanged, TimeProvider.System).RunAsync(stop.Token)));
        cards = LanInterface.All();
        await Task.WhenAll(authorities.Select(_ => announced.WaitAsync(stop.Token)));
        var found = await MeshBrowser.FindAsync(TimeProvider.System, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.All(authorities, authority => Assert.Equal(["127.0.0.1:8443"], found!.Single(mesh => mesh.Authority == authority).Addresses));

        void OnChanged(bool hasMulticast)
        {
            if (hasMulticast)
                announced.Release();
        }
    }
}
