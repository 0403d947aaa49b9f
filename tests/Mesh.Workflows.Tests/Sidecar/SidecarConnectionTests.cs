using Grpc.Core;
using Mesh.Testing.Sidecars;
using Mesh.Workflows.Sidecar;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;

namespace Mesh.Workflows.Tests.Sidecar;

public sealed class SidecarConnectionTests
{
    /// <summary>daprd hangs up on who pings more often than it allows.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task Daprd_keeps_a_waiting_call_open()
    {
        Skip.If(DaprPrograms.Missing is not null, DaprPrograms.Missing);
        await using var app = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=Warning"]).Build();
        app.MapGet("/{**path}", () => "");
        await app.StartAsync();
        await using var daprd = new DaprdProcesses(hasScheduler: true);
        await daprd.StartAsync("waiting", new Uri(app.Urls.Single()).Port);
        using var connection = new SidecarConnection(new ConfigurationBuilder().AddInMemoryCollection([new("DAPR_GRPC_PORT", $"{daprd.GrpcPort}")]).Build());
        // No gRPC deadline: daprd would get it too, and ends the stream without an error when its timer is first.
        using var nothing = connection.Client.GetWorkItems(new(), new CallOptions());
        await Assert.ThrowsAsync<TimeoutException>(() => nothing.ResponseStream.MoveNext(default).WaitAsync(TimeSpan.FromSeconds(12)));
    }
}
