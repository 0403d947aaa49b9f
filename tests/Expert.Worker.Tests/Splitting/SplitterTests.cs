using Expert.Worker.Tests.StageHosting;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Microsoft.Extensions.DependencyInjection;

namespace Expert.Worker.Tests.Splitting;

/// <summary>A worker and the machine sam. Each has room for a stage of one bundled model, and not for the whole model.</summary>
public sealed class SplitterTests : IAsyncLifetime
{
    private static readonly ExpertSpec Spec = TestStages.Spec with { ContextLength = 64 };

    private static readonly string[] Small = ["--Mesh:Worker:MemoryBudget=8000000", "--Mesh:Inference:BatchTokens=32"];

    private readonly TemporaryFolder _folder = new();
    private StageMesh _mesh = new() { Settings = Small };

    private ModelRunner Experts => _mesh.Worker.Services.GetRequiredService<ModelRunner>();

    public Task InitializeAsync() => _mesh.StartAsync();

    public async Task DisposeAsync()
    {
        await _mesh.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_model_that_loses_its_machine_says_what_is_missing_and_comes_back_with_it()
    {
        var chain = (await LoadAsync(Spec)).Chain!;
        Assert.Equal([true, false], chain.Stages.Select(stage => stage.IsJoined));
        _mesh.Cut();
        var refused = await StatusAsync(ExpertState.Refused);
        Assert.Matches("on 'sam' is lost.*of memory is missing", refused.Reason);
        Assert.True(refused is { IsTooLarge: true, MissingBytes: > 0, Chain: null });
        await _mesh.DialAsync(_mesh.Worker);
        await StatusAsync(ExpertState.Unloaded);
        Assert.Equal(chain.Stages.Select(stage => stage.Layers), (await LoadAsync(Spec)).Chain!.Stages.Select(stage => stage.Layers));
    }

    [Fact]
    public async Task An_idle_split_model_makes_room_for_another()
    {
        await LoadAsync(Spec);
        Assert.Equal(ExpertState.Ready, (await LoadAsync(Spec with { Id = ExpertId.Parse("other") })).State);
        Assert.True((await StatusAsync(ExpertState.Unloaded)).WasEvicted);
    }

    [Fact]
    public async Task A_model_that_forbids_a_split_or_asks_for_more_stages_is_refused()
    {
        Assert.True(await LoadAsync(Spec with { Stages = 1 }) is { State: ExpertState.Refused, IsTooLarge: true, MissingBytes: 0 });
        Assert.True(await LoadAsync(Spec with { Stages = 3 }) is { State: ExpertState.Refused, MissingBytes: > 0 });
    }

    [Theory, InlineData(2, "a second machine is missing"), InlineData(3, "2 machines are missing")]
    public async Task A_lone_host_that_must_split_a_model_says_that_machines_are_missing(int stages, string message)
    {
        _mesh.Cut();
        await LoadAsync(Spec with { Stages = stages });
        var refused = await StatusAsync(ExpertState.Refused);
        Assert.Contains(message, refused.Reason);
        Assert.True(refused.MissingBytes > 0);
    }

    [Fact]
    public async Task A_download_waits_until_the_budgets_add_up_and_adapters_are_refused()
    {
        var splitter = _mesh.Worker.Services.GetRequiredService<ISplitter>();
        await splitter.CheckSizeAsync(Spec, 16_000_000, default);
        Assert.Equal(1_000_000, (await Assert.ThrowsAsync<SplitRefusedException>(() => splitter.CheckSizeAsync(Spec, 17_000_000, default))).MissingBytes);
        var adapted = await Assert.ThrowsAsync<SplitRefusedException>(() => splitter.InspectAsync(Spec with { Adapters = [new("any.gguf")] }, default));
        Assert.Equal((0, true), (adapted.MissingBytes, adapted.Message.StartsWith("A model with adapters cannot be split", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_model_of_the_hub_is_downloaded_and_split_although_its_file_exceeds_the_budget()
    {
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/a", "a.gguf", [.. await File.ReadAllBytesAsync(Spec.ModelPath), .. new byte[4 << 20]]);
        await RestartAsync([.. Small, $"--HF_HOME={_folder.Path}", $"--HF_ENDPOINT={hub.Url}"]);
        Assert.Equal(2, (await LoadAsync(Spec with { ModelPath = "hf:ada/a/a.gguf" })).Chain?.Stages.Count);
    }

    /// <summary>The generalist's file is a few bytes longer than the others.</summary>
    [Fact]
    public async Task A_model_that_fits_is_split_on_request_and_its_draft_model_runs_beside_the_last_stage()
    {
        await RestartAsync([]);
        var status = await LoadAsync(Spec with { ModelPath = Checkout.Spec("generalist").ModelPath, DraftModelPath = Spec.ModelPath, Stages = 2 });
        Assert.True(status is { Chain.Stages.Count: 2, Model.DraftCost: > 0 }, $"{status}");
        var (request, reply) = (new StepRequest(), new StepReply());
        request.Reset(SessionId.New(), 1, 0);
        request.Append([300, 301, 302]);
        request.Continuation = 3;
        await Experts.Find(Spec.Id)!.StepAsync(request, reply, default).AsTask().WaitAsync(TestStages.Limit);
        Assert.InRange(reply.ContinuationCount, 1, 3);
    }

    [Fact]
    public async Task The_file_of_a_stage_is_refused_as_a_model()
    {
        await LoadAsync(Spec);
        var loader = _mesh.Worker.Services.GetRequiredService<IExpertLoader>();
        var refusal = Assert.Throws<ExpertRefusedException>(() => loader.Inspect(Spec with { ModelPath = _mesh.Files(isJoined: true)[0] }, TestStages.Budget));
        Assert.Contains("is a stage", refusal.Message);
    }

    private async Task RestartAsync(string[] settings)
    {
        await _mesh.DisposeAsync();
        await (_mesh = new() { Settings = settings }).StartAsync();
    }

    private async Task<ExpertStatus> LoadAsync(ExpertSpec spec)
    {
        var expert = Experts.Want(Wanted.Loaded, spec);
        await expert.Loading.WaitAsync(TestStages.Limit);
        return expert.Describe();
    }

    private async Task<ExpertStatus> StatusAsync(ExpertState state)
    {
        ExpertStatus status = null!;
        await _mesh.Worker.UntilAsync(() => (status = Experts.Find(Spec.Id)!.Describe()).State == state);
        return status;
    }
}
