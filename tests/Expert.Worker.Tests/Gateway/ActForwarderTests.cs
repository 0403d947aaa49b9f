using Mesh.Gateway;
using Mesh.Governance.Acts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Expert.Worker.Tests.Gateway;

public sealed class ActForwarderTests
{
    [Fact]
    public async Task A_crowd_fills_its_own_queue_and_a_machine_still_gets_through()
    {
        var slow = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        await using var governance = builder.Build();
        governance.Run(context => context.Request.Path == "/governance/machines" ? slow.Task : Task.CompletedTask);
        await governance.StartAsync();
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Apps:governance", governance.Urls.First())]).Build();
        using var calls = new GovernanceCalls(new(settings), new FakeTimeProvider());
        using var acts = new ActForwarder(calls);

        var crowd = Enumerable.Range(0, ActForwarder.MostAtOnce + ActForwarder.MostWaiting).Select(_ => SendAsync(null, "machines")).ToList();
        Assert.Equal(429, await SendAsync(null, "machines"));
        Assert.Equal(200, await SendAsync("sam", "certificates"));
        Assert.Equal(413, await SendAsync("sam", "certificates", SignedAct.MostBytes + 1));

        slow.SetResult();
        Assert.All(await Task.WhenAll(crowd), status => Assert.Equal(200, status));
        Assert.Equal(200, await SendAsync(null, "machines"));

        async Task<int?> SendAsync(string? machine, string path, int bytes = 1) =>
            ((IStatusCodeHttpResult)await acts.SendAsync(machine, path, new MemoryStream(new byte[bytes]), default).WaitAsync(TimeSpan.FromMinutes(2))).StatusCode;
    }
}
