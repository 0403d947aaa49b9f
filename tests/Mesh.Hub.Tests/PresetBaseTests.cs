using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Testing;

namespace Mesh.Hub.Tests;

public sealed class PresetBaseTests : HubTest
{
    private const string Advice = "`mesh models pull preset:smollm2 --from ";
    private static readonly HubName Base = Preset.ModelsOf("preset:smollm2").Single();

    [Fact]
    public async Task Another_file_under_the_name_of_the_base_is_not_downloaded()
    {
        Hub.Add(Base.Repository, Base.File!, Size);
        Assert.Contains(Advice, (await RefusedAsync(Base.ToString(), HubFault.Corrupt)).Message);
        Assert.Empty(Hub.Store.Requests);
    }

    [Fact]
    public async Task Nor_is_one_taken_from_a_mirror_that_names_no_hash()
    {
        Hub.Add(Base.Repository, Base.File!, 500);
        await RefusedAsync(Base.ToString(), HubFault.Corrupt);
        Assert.Empty(Models().List());
    }

    [Fact]
    public async Task Nor_is_one_used_that_is_on_this_machine()
    {
        Hub.Add(Base.Repository, Base.File!, Size);
        await PullAsync($"hf:{Base.Repository}:Q4_1");
        Assert.Null(Models().Find(Base));
        Variables["HF_HUB_OFFLINE"] = "1";
        Assert.Contains(Advice, (await RefusedAsync(Base.ToString(), HubFault.Unreachable)).Message);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Where_the_main_branch_has_moved_on_the_base_comes_from_its_commit()
    {
        var right = TestData.Need(TestData.SmolLm);
        var needed = PresetBase.Of(Base)!;
        Hub.Add(Base.Repository, Base.File!, Size);
        await PullAsync($"hf:{Base.Repository}:Q4_1");
        Hub.AddRevision(Base.Repository, needed.Commit, needed.Commit, Base.File!, await File.ReadAllBytesAsync(right));
        var model = await PullAsync(Base.ToString());
        Assert.Equal(needed.Sha256, Snapshot.Real(model.Path)!.Name);
        Assert.Equal(model, Models().Find(Base));
    }

    [Fact]
    public void The_preset_of_Qwen_says_how_short_its_context_is() => Assert.Contains("4,096 tokens", Preset.Find("preset:qwen2.5")!.ToString());
}
