using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Splitting.Stages;
using Mesh.Testing;
using static Expert.Worker.Tests.TestStages;

namespace Expert.Worker.Tests.StageHosting;

public sealed class OwnHostContractTests() : StageHostContract(isJoined: false);

public sealed class MachineHostContractTests() : StageHostContract(isJoined: true);

public abstract class StageHostContract(bool isJoined) : IAsyncLifetime
{
    private const long ExpertBudget = 250_000_000;
    private static readonly ExpertId Other = ExpertId.Parse("other");

    private readonly StageMesh _mesh = new() { Settings = ["--Mesh:Inference:MaxContext=16", $"--Mesh:Inference:MemoryBudget={ExpertBudget}"] };

    private IStageHost Host => _mesh.Host(isJoined);

    [Fact]
    public async Task A_stage_answers_as_the_whole_model_on_one_link_after_another()
    {
        var (expected, reply) = (new StepReply(), new StepReply());
        await (await _mesh.Worker.LoadAsync(Spec)).StepAsync(Steps.Request(1, 5, 6, 7), expected, default);
        await _mesh.Worker.Experts.RemoveAsync(Spec.Id);
        await using IStage front = await Host.RunAsync(Front), back = await _mesh.Host(!isJoined).RunAsync(Back);
        Assert.Equal(Context, front.Card.ContextLength);
        for (var session = 1ul; session <= 2; session++)
        {
            await using var chain = await StageMesh.LinkAsync(front, back);
            Assert.True(await chain.StepAsync(Steps.Request(session, 5, 6, 7), reply, default));
            Assert.Equal(expected.Distributions[0].Ids, reply.Distributions[0].Ids);
        }
    }

    [Fact]
    public async Task A_stage_holds_its_memory_against_others_until_it_is_disposed()
    {
        var stage = await Host.RunAsync(Front);
        var (own, other) = (await Host.RoomAsync(Spec.Id, default), await Host.RoomAsync(Other, default));
        Assert.Equal((ExpertBudget, ExpertBudget, Front.Layers), (own.Bytes, own.FreeBytes, Assert.Single(own.Kept)));
        Assert.Equal((ExpertBudget, Budget - Bytes, 0), (other.Bytes, other.FreeBytes, other.Kept.Count));
        Assert.Contains("is free", await FailureAsync(() => Host.RunAsync(Front with { Expert = Other })));

        await using var link = await stage.ConnectAsync(default);
        await stage.DisposeAsync();
        Assert.Equal((ExpertBudget, false), ((await Host.RoomAsync(Other, default)).FreeBytes, stage.Lost.IsCancellationRequested));
        Assert.True(await Record.ExceptionAsync(() => link.CopyToAsync(Stream.Null).WaitAsync(Limit)) is null or IOException);
        await FailureAsync(() => stage.ConnectAsync(default));
    }

    [Fact]
    public async Task A_new_stage_replaces_the_old_one_and_its_file_and_outlasts_its_disposal()
    {
        var old = await Host.RunAsync(Front);
        await Host.FetchAsync(Wider);
        Assert.Equal([Front.Layers, Wider.Layers], (await Host.RoomAsync(Spec.Id, default)).Kept);
        Assert.False(old.Lost.IsCancellationRequested);

        await using var stage = await Host.LoadAsync(Wider, default);
        await old.Lost.UntilCancelledAsync();
        await old.DisposeAsync();
        AssertSound(Wider, Assert.Single(_mesh.Files(isJoined)));
        Assert.Equal((Budget - Bytes, false), ((await Host.RoomAsync(Other, default)).FreeBytes, stage.Lost.IsCancellationRequested));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_damaged_file_is_not_loaded_and_the_next_fetch_mends_it(bool keepsDate)
    {
        await Host.FetchAsync(Front);
        Damage(_mesh.Files(isJoined)[0], 0, keepsDate);
        await FailureAsync(() => Host.LoadAsync(Front, default));
        Assert.Equal(ExpertBudget, (await Host.RoomAsync(Other, default)).FreeBytes);
        await using var stage = await Host.RunAsync(Front);
    }

    [Fact]
    public async Task A_cancelled_fetch_can_be_finished()
    {
        using var cancel = new CancellationTokenSource();
        var (file, seen) = (FileOf(Back), new List<long>());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Host.FetchAsync(Back, file, _ => cancel.Cancel(), cancel.Token));
        await FailureAsync(() => Host.LoadAsync(Back, default));
        await Host.FetchAsync(Back, file, seen.Add, default).WaitAsync(Limit);
        Assert.Equal(seen.Order(), seen);
        Assert.Equal(file.Length, seen[^1]);
        AssertSound(Back, _mesh.Files(isJoined)[0]);
    }

    [Fact]
    public async Task An_invalid_order_is_refused()
    {
        foreach (var order in (StageOrder[])[Front with { File = "../" + Front.File }, Front with { Expert = default }, Front with { Layers = new(-1, 1) }])
            await FailureAsync(() => Host.FetchAsync(order, FileOf(Front), _ => { }, default));
        foreach (var order in (StageOrder[])[Front with { MemoryBytes = -1 }, Front with { MemoryBytes = Budget }, Front with { BatchTokens = 1 << 30 }])
            await FailureAsync(() => Host.RunAsync(order));
        Assert.Equal(ExpertBudget, (await Host.RoomAsync(Other, default)).FreeBytes);
    }

    public Task InitializeAsync() => _mesh.StartAsync();

    public async Task DisposeAsync() => await _mesh.DisposeAsync();

    private async Task<string> FailureAsync(Func<Task> call)
    {
        var message = (await Assert.ThrowsAsync<StageException>(() => call().WaitAsync(Limit))).Message;
        Assert.Contains($"'{Host.Name}'", message);
        return message;
    }
}
