using Mesh.Gateway;
using Mesh.Governance.Members;
using Mesh.Ledger.Leases;
using Mesh.Ledger.Signing;
using Mesh.Testing.Governance;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Expert.Worker.Tests.Gateway;

public sealed class MachineDownloadsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly Machine Sam = Named("sam"), Pat = Named("pat");
    private readonly FakeNode _node = new() { Configuration = new() { Mesh = "lab", Version = 2, Machines = [Sam, Pat] } };
    private readonly MachineDownloads _downloads;

    public MachineDownloadsTests() => _downloads = new(_node);

    [Fact]
    public async Task A_revocation_ends_the_downloads_of_that_machine_and_a_lost_lease_ends_all()
    {
        var (sam, pat) = (SendAsync(Sam, new()), SendAsync(Pat, new()));
        _node.Configuration = _node.Configuration! with { Machines = [Pat] };
        await sam;
        Assert.False(pat.IsCompleted);
        _node.Lease = LeaseState.Lost;
        await pat;
        Assert.Equal(503, await SendAsync(Pat, new()));
    }

    [Fact]
    public async Task A_machine_has_two_downloads_at_a_time()
    {
        var file = new EndlessFile();
        Task running = Task.WhenAll(SendAsync(Sam, file), SendAsync(Sam, file), SendAsync(Pat, file));
        Assert.Equal(429, await SendAsync(Sam, new()));
        file.Abort();
        await running;
        Assert.Null(await SendAsync(Sam, file));
    }

    private static Machine Named(string name)
    {
        using var key = SigningKey.Create(name);
        return new(name, key.Verifier.Text, [], Own: false);
    }

    /// <returns>The status of a refusal.</returns>
    private async Task<int?> SendAsync(Machine machine, EndlessFile file)
    {
        var context = new DefaultHttpContext();
        context.Features.Set<IHttpRequestLifetimeFeature>(file);
        return (await _downloads.SendAsync(context, machine, file).WaitAsync(Limit) as IStatusCodeHttpResult)?.StatusCode;
    }

    private sealed class EndlessFile : IResult, IHttpRequestLifetimeFeature
    {
        private readonly TaskCompletionSource _aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => _aborted.TrySetResult();

        public Task ExecuteAsync(HttpContext httpContext) => _aborted.Task;
    }
}
