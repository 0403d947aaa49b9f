using Governance.Workflows.Ledger;
using Governance.Workflows.Pairing;
using Governance.Workflows.Settings;
using Mesh.Governance.Acts;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Tests.Pairing;

public sealed class LanSwitchTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void An_order_is_remembered_and_the_setting_overrides_it_at_a_start()
    {
        var lan = Start(null);
        Assert.Equal((false, true, false), (lan.IsOn, Start("true").IsOn, Start("").IsOn));
        lan.Apply(new("lab", "ada", true, lan.Revision));
        Assert.Equal((true, false), (Start(null).IsOn, Start("false").IsOn));
        lan.Apply(new("lab", "ada", false, lan.Revision));
        Assert.False(Start(null).IsOn);
    }

    [Fact]
    public void An_order_works_only_once()
    {
        var lan = Start(null);
        var order = new LanOrder("lab", "ada", true, lan.Revision);
        lan.Apply(order);
        Assert.Throws<ActRefusedException>(() => lan.Apply(order));
        Assert.Throws<ActRefusedException>(() => Start(null).Apply(order));
    }

    [Fact]
    public void A_mesh_stays_open_while_it_has_machines_until_it_is_closed()
    {
        Action<LanSwitch>[] endings =
            [lan => lan.Remember(false), lan => lan.Apply(new("lab", "ada", false, lan.Revision)), _ => Start("false").Remember(true)];
        Assert.All(endings, end =>
        {
            Start("true").Remember(hasMachines: true);
            Assert.True(Start(null).IsOn);
            end(Start(null));
            Assert.False(Start(null).IsOn);
        });
    }

    [Fact]
    public void A_mesh_that_was_open_on_one_address_does_not_open_on_all()
    {
        Start("true", "192.0.2.1").Remember(hasMachines: true);
        Assert.Equal((true, false), (Start(null, "192.0.2.1").IsOn, Start(null).IsOn));
    }

    [Fact]
    public async Task A_closed_start_is_remembered_even_if_its_ledger_never_opens()
    {
        Start("true").Remember(hasMachines: true);
        await using var ledger = new GovernanceLedger(Options.Create(new ServiceOptions()), TimeProvider.System, new());
        using var recorder = new LanRecorder(Start("false"), ledger, NullLogger<LanRecorder>.Instance);
        await recorder.StartAsync(CancellationToken.None);
        await recorder.StopAsync(CancellationToken.None);
        Assert.False(Start(null).IsOn);
    }

    private LanSwitch Start(string? setting, string? address = null) => new(new ConfigurationBuilder()
        .AddInMemoryCollection([new("Mesh:Data", _folder.Path), new("Mesh:Lan", setting), new("Mesh:Gateway:Address", address)]).Build());
}
