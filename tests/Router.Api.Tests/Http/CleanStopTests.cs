using Mesh.Features.Apps;
using Mesh.Features.Audits;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Http;

public sealed class CleanStopTests
{
    [Fact]
    public async Task A_router_stops_without_a_fault_when_its_sidecar_refuses_a_report_at_that_moment()
    {
        using var sidecar = new RefusingAtTheStop();
        var router = await RouterHost.StartAsync(new ScriptedLoop(), builder => builder.Services.AddSingleton(new MeshApps(new(sidecar))));
        var reporting = router.Services.GetRequiredService<AuditReporter>().ExecuteTask!;
        router.Node.Configuration = Configurations.Of(1);
        await sidecar.Called.Task.WaitAsync(TimeSpan.FromMinutes(2));

        await router.DisposeAsync();
        await Assert.ThrowsAsync<HttpRequestException>(() => reporting);
    }

    private sealed class RefusingAtTheStop : HttpMessageHandler
    {
        public TaskCompletionSource Called { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Called.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new HttpRequestException(HttpRequestError.ConnectionError, "Connection refused");
        }
    }
}
