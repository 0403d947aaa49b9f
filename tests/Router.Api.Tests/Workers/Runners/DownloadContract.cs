using Mesh.Contracts.Experts;
using Mesh.Testing;
using Mesh.Workers;
using Microsoft.Extensions.Time.Testing;

namespace Router.Api.Tests.Workers.Runners;

/// <summary>A download is one call that lasts as long as its work, on each way to a runner.</summary>
public abstract class DownloadContract(RunnerHost host)
{
    private const int FirstBytes = 1000;

    private readonly TaskCompletionSource _rest = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[] _model = File.ReadAllBytes(Checkout.Model("code"));

    private IRunner Runner => host.Router.Runners.Of(new ReplicaId(RunnerHost.Spec.Id));

    private bool HasBegun => host.Hub!.Store.Troubles.IsEmpty;

    [Fact]
    public async Task It_reports_its_progress_and_ends_with_the_whole_file()
    {
        var report = await Runner.DownloadAsync(await OrderAsync("whole"), _ => _rest.TrySetResult(), default).WaitAsync(RunnerHost.Limit);
        Assert.Equal((true, null, new Download(_model.Length, _model.Length)), (report.IsDone, report.Failure, report.Progress));
    }

    [Fact]
    public async Task Its_token_stops_it_on_the_runner_so_that_the_next_order_can_take_over()
    {
        using var stop = new CancellationTokenSource();
        var order = await OrderAsync("stopped");
        var running = Runner.DownloadAsync(order, _ => { }, stop.Token);
        await Signals.UntilAsync(() => HasBegun, "the download has begun");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        var report = await Runner.DownloadAsync(order with { Id = Guid.NewGuid() }, _ => { }, default).WaitAsync(RunnerHost.Limit);
        _rest.SetResult();
        Assert.Equal((null, true), (report.Failure, report.Newer is not null));
    }

    /// <summary>An update that stalls after its first bytes.</summary>
    private async Task<DownloadOrder> OrderAsync(string name)
    {
        var (hub, spec) = (host.Hub!, new ExpertSpec { Id = ExpertId.Parse(name), ModelPath = $"hf:ada/{name}" });
        hub.Main = new('a', 40);
        hub.Add($"ada/{name}", "model-Q8_0.gguf", await File.ReadAllBytesAsync(Checkout.Model("unix")));
        await host.Router.Directory.RegisterAsync(spec, default);
        await host.Router.ReachesAsync(name, ExpertState.Ready);
        hub.Main = new('b', 40);
        hub.Add($"ada/{name}", "model-Q8_0.gguf", _model);
        hub.Store.Troubles.Enqueue(new() { BytesSent = FirstBytes, Rest = _rest.Task });
        return new(Guid.NewGuid(), DownloadAction.Update, spec, []);
    }

    public sealed class InProcess(DirectHost host) : DownloadContract(host), IClassFixture<DirectHost>;

    public sealed class AsActor(ActorHost host) : DownloadContract(host), IClassFixture<ActorHost>;

    public sealed class InChild(ChildHost child) : DownloadContract(child), IClassFixture<ChildHost>
    {
        private readonly int _port = child.Port;

        [Theory, InlineData(2, true), InlineData(4, false)]
        public async Task The_timeout_of_a_call_counts_only_the_silence_between_heartbeats(int silentSeconds, bool survives)
        {
            var (time, beats) = (new FakeTimeProvider(), 0);
            using var runner = new LinkRunner(_port, ChildHost.Token, TimeSpan.FromSeconds(3), time);
            var order = await OrderAsync($"silent-{silentSeconds}");
            var fault = await Record.ExceptionAsync(() => runner.DownloadAsync(order, OnHeartbeat, default).WaitAsync(RunnerHost.Limit));
            _rest.TrySetResult();
            Assert.Equal(survives ? null : $"Expert '{order.Spec.Id}' is unreachable: Its worker did not answer within 3 s.", fault?.Message);

            void OnHeartbeat(Download progress)
            {
                // The hub's trouble must not be left to the next test.
                if (!HasBegun)
                    return;
                time.Advance(TimeSpan.FromSeconds(silentSeconds));
                if (++beats == 3)
                    _rest.SetResult();
            }
        }
    }
}
