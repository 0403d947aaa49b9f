using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Microsoft.Extensions.Options;

namespace Expert.Worker.Tests.Experts;

public sealed class OnDemandTests
{
    private static readonly ExpertSpec Unix = Checkout.Spec("unix");

    [Fact]
    public async Task A_model_has_the_same_card_inspected_loaded_and_unloaded()
    {
        await using var worker = await WorkerApp.StartAsync(null, "--Mesh:Worker:MemoryBudget=1000000000");
        var inspected = await SettledAsync(worker.Experts.Want(Wanted.Inspected, Unix));
        Assert.Equal((ExpertState.Unloaded, null, 0, 1_000_000_000), (inspected.State, inspected.Reason, inspected.UsedBytes, inspected.Memory!.BudgetBytes));
        Assert.Equal((64, "llama"), (inspected.Model!.Family!.Length, inspected.Model.Weights!.Architecture));

        var loading = worker.Experts.Want(Wanted.Loaded, Unix);
        Assert.NotNull(loading.Describe().Model);
        var loaded = await SettledAsync(loading);
        Assert.Equal((ExpertState.Ready, inspected.Model.MemoryBytes), (loaded.State, loaded.UsedBytes));
        Assert.Equal(
            inspected.Model, loaded.Model! with { TokensPerSecond = 0, PromptTokensPerSecond = 0, Offload = null, Kernels = null, SharesStates = false });
        Assert.Same(loading, worker.Experts.Want(Wanted.Inspected, Unix));

        Assert.Equal(inspected with { WasEvicted = true }, await SettledAsync(worker.Experts.Want(Wanted.Unloaded, Unix)));
        Assert.True(loading.Stopping.IsCancellationRequested);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task Answers_and_news_both_say_whether_a_model_runs_only_on_fleets(bool onlyFleets)
    {
        await using var worker = await WorkerApp.StartAsync(null, $"--Mesh:Worker:OnlyFleets={onlyFleets}");
        var answered = await worker.Experts.WantAsync(Wanted.Inspected, Unix);
        var news = await worker.Experts.FollowAsync(new(0, TimeSpan.Zero, [Unix.Id]), default);
        Assert.Equal((onlyFleets, onlyFleets), (answered.IsParked, Assert.Single(news.Changed).IsParked));
    }

    [Fact]
    public async Task A_model_over_the_whole_budget_is_refused_with_both_numbers()
    {
        await using var worker = await WorkerApp.StartAsync(null, "--Mesh:Worker:MemoryBudget=2000000");
        var status = await SettledAsync(worker.Experts.Want(Wanted.Inspected, Unix));
        Assert.Equal(ExpertState.Refused, status.State);
        Assert.Matches(@"needs [\d.]+ MB of memory, but the memory budget is 2(\.0)? MB\. Raise Mesh__Worker__MemoryBudget", status.Reason);
    }

    [Fact]
    public async Task A_file_that_was_replaced_or_removed_is_noticed_at_the_load()
    {
        using var folder = new TemporaryFolder();
        var spec = Unix with { ModelPath = Path.Combine(folder.Path, "model.gguf") };
        File.Copy(Unix.ModelPath, spec.ModelPath);
        File.SetLastWriteTimeUtc(spec.ModelPath, DateTime.UtcNow.AddDays(-1));
        await using var worker = await WorkerApp.StartAsync(null, $"--Mesh:ModelRoots={folder.Path}");
        await SettledAsync(worker.Experts.Want(Wanted.Inspected, spec));
        File.Copy(Checkout.Spec("code").ModelPath, spec.ModelPath, overwrite: true);
        Assert.Equal("mesh-code", (await SettledAsync(worker.Experts.Want(Wanted.Loaded, spec))).Model!.Name);
        await SettledAsync(worker.Experts.Want(Wanted.Unloaded, spec));
        File.Delete(spec.ModelPath);
        Assert.Contains("does not exist", (await SettledAsync(worker.Experts.Want(Wanted.Loaded, spec))).Reason);
    }

    [Fact]
    public async Task An_expert_that_answers_is_not_unloaded()
    {
        await using var worker = await WorkerApp.StartAsync();
        var (expert, request, reply) = (await worker.LoadAsync(Unix), Steps.Request(1, 7), new StepReply());
        await expert.StepAsync(request, reply, default);
        Assert.False(expert.Describe().AwaitsUnload);
        Assert.True(worker.Experts.Want(Wanted.Unloaded, Unix).Describe() is { State: ExpertState.Ready, AwaitsUnload: true });
        expert.Release(request.Session);
        await Eventually.HoldsAsync(() => !expert.IsInUse);
        Assert.Equal(ExpertState.Unloaded, (await SettledAsync(worker.Experts.Want(Wanted.Unloaded, Unix))).State);
        await worker.Experts.Find(Unix.Id)!.StepAsync(request, reply, default);
        Assert.Equal(StepStatus.Refused, reply.Status);
    }

    [Fact]
    public async Task An_expert_drains_until_its_memory_is_free()
    {
        var (begun, end) = (new TaskCompletionSource(), new TaskCompletionSource());
        var loader = new ScriptedLoader
        {
            OnLoad = _ =>
            {
                begun.TrySetResult();
                return end.Task;
            },
        };
        await using var worker = await WorkerApp.StartAsync(loader, "--Mesh:Worker:StepTurn=00:00:00.010", $"--Mesh:Worker:MemoryBudget={loader.MemoryBytes}");
        worker.Experts.Want(Wanted.Loaded, Unix);
        await begun.Task;
        var expert = worker.Experts.Want(Wanted.Unloaded, Unix);
        Assert.Equal(ExpertState.Draining, expert!.State);
        end.SetResult();
        Assert.Equal((ExpertState.Unloaded, 1), ((await SettledAsync(expert)).State, loader.Disposed));
        Assert.Equal(ExpertState.Ready, (await worker.LoadAsync(Checkout.Spec("code"))).State);
    }

    [Theory, InlineData("5m"), InlineData("300"), InlineData("00:05:00")]
    public async Task A_status_has_the_keep_alive_of_its_entry_or_else_of_its_machine(string setting)
    {
        await using var worker = await WorkerApp.StartAsync(new ScriptedLoader(), $"--Mesh:Worker:KeepAlive={setting}");
        Assert.Equal(TimeSpan.FromMinutes(5), (await SettledAsync(worker.Experts.Want(Wanted.Inspected, Unix))).KeepAlive);
        Assert.Equal(TimeSpan.Zero, (await SettledAsync(worker.Experts.Want(Wanted.Inspected, Checkout.Spec("code") with { KeepAlive = TimeSpan.Zero }))).KeepAlive);
    }

    [Fact]
    public async Task A_keep_alive_that_is_no_time_stops_the_start()
    {
        var fault = await Assert.ThrowsAsync<OptionsValidationException>(() => WorkerApp.StartAsync(null, "--Mesh:Worker:KeepAlive=soon"));
        Assert.Contains("Mesh__Worker__KeepAlive is 'soon'", fault.Message);
    }

    private static async Task<ExpertStatus> SettledAsync(HostedExpert? expert)
    {
        await expert!.Loading.WaitAsync(TimeSpan.FromMinutes(1));
        return expert.Describe();
    }
}
