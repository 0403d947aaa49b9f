using Mesh.Contracts.Experts;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Expert.Worker.Tests.Experts;

/// <summary>A worker that gets a real model from a hub on loopback.</summary>
public sealed class HubModelsTests : IAsyncLifetime
{
    private const string Repository = "ada/unix-GGUF";
    private static readonly ExpertSpec Unix = Checkout.Spec("unix") with { ModelPath = $"hf:{Repository}/unix.gguf" };

    private readonly TemporaryFolder _folder = new();
    private readonly byte[] _model = File.ReadAllBytes(Checkout.Spec("unix").ModelPath);
    private StandInHub _hub = null!;

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add(Repository, "unix.gguf", _model);
    }

    public async Task DisposeAsync()
    {
        await _hub.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_download_shows_in_the_status_and_then_the_model_is_loaded_from_the_cache()
    {
        var rest = new TaskCompletionSource();
        _hub.Store.Troubles.Enqueue(new() { BytesSent = _model.Length / 2, Rest = rest.Task });
        await using var worker = await StartAsync();
        var expert = worker.Experts.Want(Wanted.Loaded, Unix);
        await worker.UntilAsync(() => expert.Describe().Progress > 0.49f);
        var status = expert.Describe();
        Assert.Equal(ExpertState.Loading, status.State);
        Assert.Matches(@"^Downloading: [\d.]+ [kM]B of [\d.]+ [kM]B$", status.Reason);
        Assert.InRange(status.Progress, 0.49f, 0.51f);
        // It is no reason to keep others waiting.
        Assert.Equal(ExpertState.Ready, (await worker.LoadAsync(Checkout.Spec("code"))).State);
        Assert.True(worker.Experts.IsAtRest);
        rest.SetResult();
        await worker.LoadAsync(Unix);
        status = expert.Describe();
        Assert.Equal((ExpertState.Ready, null), (status.State, status.Reason));
        Assert.StartsWith(_folder.Path, status.Model!.ModelPath);
        Assert.Equal(_model, await File.ReadAllBytesAsync(status.Model.ModelPath));
    }

    [Fact]
    public async Task A_download_that_was_cancelled_ends_at_once_and_the_next_worker_goes_on()
    {
        var half = _model.Length / 2;
        _hub.Store.Troubles.Enqueue(new() { BytesSent = half, Rest = new TaskCompletionSource().Task });
        await using (var worker = await StartAsync())
        {
            var expert = worker.Experts.Want(Wanted.Loaded, Unix);
            // Every byte that was sent: the next worker must ask for exactly the rest.
            await worker.UntilAsync(() => expert.Describe().Progress >= (float)half / _model.Length);
            await worker.StopAsync().WaitAsync(TimeSpan.FromSeconds(30));
        }
        await using var next = await StartAsync();
        Assert.Equal(ExpertState.Ready, (await next.LoadAsync(Unix)).State);
        Assert.Equal([null, $"bytes={half}-"], _hub.Store.Requests.Select(r => r.Range));
    }

    /// <summary>Dapr moves experts to a worker that starts late.</summary>
    [Fact]
    public async Task When_the_expert_that_downloads_moves_away_another_resumes_its_download()
    {
        var half = _model.Length / 2;
        _hub.Store.Troubles.Enqueue(new() { BytesSent = half, Rest = new TaskCompletionSource().Task });
        await using var worker = await StartAsync();
        var moving = worker.Experts.Want(Wanted.Loaded, Unix);
        await worker.UntilAsync(() => moving.Describe().Progress >= (float)half / _model.Length);
        var staying = worker.LoadAsync(Unix with { Id = ExpertId.Parse("staying") });

        await worker.Experts.LeaveAsync(Unix.Id);

        Assert.Equal(ExpertState.Ready, (await staying).State);
        Assert.Equal([null, $"bytes={half}-"], _hub.Store.Requests.Select(r => r.Range));
        Assert.Equal(1, _hub.Store.CopiesSent);
    }

    [Fact]
    public async Task Two_workers_that_want_one_file_download_it_once_and_a_broken_connection_goes_on()
    {
        _hub.Store.Troubles.Enqueue(new() { BytesSent = 100_000 });
        await using var one = await StartAsync();
        await using var two = await StartAsync();
        var both = await Task.WhenAll(one.LoadAsync(Unix), two.LoadAsync(Unix));
        Assert.All(both, expert => Assert.Equal(ExpertState.Ready, expert.State));
        Assert.Equal([null, "bytes=100000-"], _hub.Store.Requests.Select(r => r.Range));
    }

    [Fact]
    public async Task What_cannot_be_had_is_refused_with_what_to_do()
    {
        await using var worker = await StartAsync();
        var absent = await worker.LoadAsync(Unix with { Id = ExpertId.Parse("absent"), ModelPath = $"hf:{Repository}/absent.gguf" });
        Assert.Contains("It has unix.gguf.", Reason(absent));
        Assert.Contains("hf:OWNER/REPO", Reason(await worker.LoadAsync(Unix with { Id = ExpertId.Parse("wrong"), ModelPath = "hf:unix" })));
        _hub.Token = "hf_of-somebody-else";
        Assert.Contains("accept them on", Reason(await worker.LoadAsync(Unix)));

        static string? Reason(HostedExpert expert)
        {
            Assert.Equal(ExpertState.Refused, expert.State);
            return expert.Describe().Reason;
        }
    }

    [Theory, InlineData("Worker"), InlineData("Inference")]
    public async Task What_cannot_fit_is_refused_before_its_download(string section)
    {
        await using var worker = await StartAsync($"--Mesh:{section}:MemoryBudget=2000000");
        var status = (await worker.LoadAsync(Unix)).Describe();
        Assert.Equal(ExpertState.Refused, status.State);
        Assert.Matches($@"weights alone need 5[.\d]* MB of memory, but the memory budget is 2[.0]* MB. Raise Mesh__{section}__MemoryBudget", status.Reason);
        Assert.Equal(0, _hub.Store.CopiesSent);
    }

    [Fact]
    public async Task Without_a_network_it_is_tried_again_after_a_pause()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(Variables()).Build();
        configuration["HF_HUB_OFFLINE"] = "1";
        var (time, people) = (new TestClock(), new StringWriter());
        var hub = new HubModels(configuration, people, time, NullLogger<HubModels>.Instance);
        var expert = new HostedExpert(Unix, time);
        var fetching = hub.FetchAsync(expert);
        await Signals.UntilAsync(() => expert.Describe().Reason?.EndsWith("Retrying in 5 s.", StringComparison.Ordinal) == true);
        Assert.Null(hub.Find(Unix));
        Assert.Empty(_hub.Requests);
        configuration["HF_HUB_OFFLINE"] = "";
        // Once only: a clock that runs on during the download would end its patience with the network.
        await time.EndPauseAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(await fetching.WaitAsync(TimeSpan.FromMinutes(2)), hub.Find(Unix));
        Assert.Contains("unix.gguf 100 % of", people.ToString());
    }

    private Task<WorkerApp> StartAsync(params string[] settings) =>
        WorkerApp.StartAsync(null, [.. Variables().Select(v => $"--{v.Key}={v.Value}"), $"--Mesh:ModelRoots={Checkout.Models}", "--Mesh:Worker:Standby=false", .. settings]);

    private Dictionary<string, string?> Variables() => new() { ["HF_HOME"] = _folder.Path, ["HF_ENDPOINT"] = _hub.Url };
}
