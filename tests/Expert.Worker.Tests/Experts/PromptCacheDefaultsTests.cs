using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.PromptCache;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Expert.Worker.Tests.Experts;

public sealed class PromptCacheDefaultsTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData(null, "Threads=1", "anchors", false), InlineData(false, "Threads=1", "anchors", false)]
    [InlineData(true, "Threads=1", "anchors", true)]
    [InlineData(null, "PromptCacheBytes=9", "anchors", true), InlineData(null, "PromptCacheFolder=mine", "mine", true)]
    [InlineData(true, "PromptCacheBytes=0", "anchors", false), InlineData(true, "PromptCacheFolder=", "", false)]
    public void The_disk_is_used_on_an_own_machine_or_where_a_setting_asks(bool? isOwn, string setting, string folder, bool isOn)
    {
        using var loader = Loader(isOwn, setting);
        Assert.Equal(folder, Path.GetFileName(loader.Options.PromptCacheFolder));
        Assert.Equal(isOn, loader.Options is { PromptCacheBytes: > 0, PromptCacheFolder.Length: > 0 });
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_lent_machine_shares_no_states_even_if_it_saves_them(bool isOwn)
    {
        using var loader = Loader(isOwn, "PromptCacheBytes=100000000");
        await using var worker = await WorkerApp.StartAsync(loader);
        var (expert, reply) = (await worker.LoadAsync(Checkout.Spec("unix")), new StepReply());
        await expert.StepAsync(new() { State = new(StateAction.List) { Text = new int[9] } }, reply, default);
        Assert.Equal((isOwn, isOwn ? StepStatus.StateDone : StepStatus.Refused), (expert.Card!.SharesStates, reply.Status));
    }

    [Theory, InlineData(Wanted.Gone, false), InlineData(Wanted.Elsewhere, true)]
    public async Task The_saved_conversations_of_a_model_go_when_it_is_removed(Wanted wanted, bool stay)
    {
        // A small model has a prompt cache only where its sessions share their cells.
        using var loader = Loader(isOwn: true, "CacheBytes=16000000");
        await using var worker = await WorkerApp.StartAsync(loader);
        foreach (var model in (string[])["unix", "code"])
        {
            var request = new StepRequest { Session = SessionId.New() };
            request.Append([.. Enumerable.Range(50, 200)]);
            await (await worker.LoadAsync(Checkout.Spec(model))).StepAsync(request, new(), default);
        }

        await worker.Experts.RemoveAsync(ExpertId.Parse("code"));
        await worker.Experts.WantAsync(wanted, Checkout.Spec("unix"));

        var saved = new PromptCacheFolder(loader.Options.PromptCacheFolder!, TimeProvider.System).Sweep();
        Assert.Equal(stay ? ["code", "unix"] : ["code"], saved.Select(model => model.Model).Order());
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_deletion_takes_an_owners_prompts_of_loaded_and_unloaded_models_once()
    {
        var deletions = PromptDeletions.None.With([1], DateTimeOffset.UtcNow);
        using (var loader = Loader(isOwn: true, "CacheBytes=16000000"))
        {
            await using var worker = await WorkerApp.StartAsync(loader);
            var (unix, code) = (await worker.LoadAsync(Checkout.Spec("unix")), await worker.LoadAsync(Checkout.Spec("code")));
            foreach (var (expert, owner) in new[] { (unix, 1UL), (unix, 3UL), (code, 1UL), (code, 3UL) })
                await CachedAsync(expert, owner);
            await worker.Experts.RemoveAsync(ExpertId.Parse("code"));
            Assert.Equal(2, Files("code.*.block"));

            Assert.InRange(await worker.Experts.DeletePromptsAsync(deletions, default), 1, 2);
            Assert.Equal((0, 1), (Files($"*.{1:x16}-*"), Files("code.*.block")));
            Assert.Equal((0, 199), (await CachedAsync(unix, 1), await CachedAsync(unix, 3)));
            await worker.Experts.DeletePromptsAsync(deletions, default);
            Assert.Equal(199, await CachedAsync(unix, 1));
            await worker.Experts.RemoveAsync(ExpertId.Parse("unix"));
        }

        using var restarted = Loader(isOwn: true, "CacheBytes=16000000");
        Assert.Equal(0, await restarted.DeletePromptsAsync(deletions, default));
        Assert.Equal(1, await restarted.DeletePromptsAsync(deletions.With([1], DateTimeOffset.UtcNow), default));

        int Files(string pattern) => Directory.GetFiles(Path.Combine(_data.Path, "anchors"), pattern).Length;

        static async Task<int> CachedAsync(HostedExpert expert, ulong owner)
        {
            var (request, reply) = (new StepRequest { Session = SessionId.New(), Scope = new(owner, 0) }, new StepReply());
            request.Append([.. Enumerable.Range(50, 200)]);
            await expert.StepAsync(request, reply, default);
            expert.Release(request.Session);
            return reply.Cached;
        }
    }

    private LlamaExpertLoader Loader(bool? isOwn, string setting) => new(
        new ConfigurationBuilder().AddCommandLine([$"Mesh:Data={_data.Path}", $"Mesh:Inference:{setting}"]).Build(),
        new HostingEnvironment { ContentRootPath = _data.Path }, NullLoggerFactory.Instance, isOwn: isOwn is { } own ? () => own : null);
}
