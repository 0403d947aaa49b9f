using Mesh.Hosting.Services;
using Mesh.Testing;

namespace Mesh.Hosting.Tests.Services;

public sealed class ServiceManagerTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_step_finds_the_service_stopped_and_leaves_it_as_it_was_if_it_fails(bool isRunning)
    {
        var manager = new Manager(_folder.Write("definition", "")) { IsRunning = isRunning };
        await Assert.ThrowsAsync<HttpRequestException>(() => manager.StopForAsync(() => manager.IsRunning ? Task.CompletedTask : throw new HttpRequestException(), default));
        Assert.Equal(isRunning, manager.IsRunning);
    }

    /// <summary>A real one would change the machine that tests.</summary>
    private sealed class Manager(string definition) : SupervisedService("", TimeProvider.System)
    {
        public bool IsRunning { get; set; }

        public override string Definition => definition;

        public override Task<ServiceState> StateAsync(CancellationToken cancellationToken) => Task.FromResult(IsRunning ? ServiceState.Running : ServiceState.Stopped);

        public override Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(IsRunning = true);

        public override Task StopAsync(CancellationToken cancellationToken) => Task.FromResult(IsRunning = false);

        public override Task EnsureAvailableAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        protected override string DefinitionOf(ServicePlan plan) => throw new NotSupportedException();

        protected override Task<string> RegisterAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        protected override Task UnregisterAsync(CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
