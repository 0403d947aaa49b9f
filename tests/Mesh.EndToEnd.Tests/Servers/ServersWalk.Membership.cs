using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using static Mesh.EndToEnd.Tests.Servers.Asking;

namespace Mesh.EndToEnd.Tests.Servers;

// How servers and their models come and go.
public abstract partial class ServersWalk
{
    [SkippableFact]
    public async Task The_list_follows_ollama_cp_and_rm()
    {
        await BeginAsync();
        await mesh.Ollama.RunAsync("cp", "ollama-chats", "team/copy:v2");
        await ListedAsync("team/copy:v2");
        await AnswersAsync("team/copy:v2");
        await mesh.Ollama.RunAsync("rm", "team/copy:v2");
        await ListedAsync("team/copy:v2", isListed: false);
        Assert.Equal("model_not_found", $"{(await RefusedAsync(Chat("team/copy:v2")))["code"]}");
    }

    [SkippableFact]
    public async Task The_mesh_refuses_itself_also_behind_a_door()
    {
        await BeginAsync();
        Assert.Contains("its own member", await StateAsync($"sam.{IdOf(mesh.Door)}", "refused"));
        foreach (var (id, url) in new[] { ("itself", Router.BaseAddress), ("door", mesh.Door) })
        {
            await AddAsync(id, $"server:{url}");
            Assert.Contains("its own member", await StateAsync(id, "refused"));
            await RemoveAsync(id);
        }
    }

    [SkippableFact]
    public async Task Votes_admit_quarantine_and_remove_a_server()
    {
        await BeginAsync();
        var (id, address) = (ExpertId.Parse("voted"), MeshWithServers.AddressOf(await mesh.StartLlamaAsync("chats", "elected")));
        var hash = (await RunAsync("propose", "admit-expert", id.Value, "--model", address, "--as", "ada", "--reason", "a test", "--wait", "false"))[..64];
        var version = (await People.ConfigurationAsync()).Version;
        Assert.DoesNotContain("elected", await ModelsAsync());
        await People.ApproveOpenAsync(hash, "ben", "cleo");
        await ListedAsync("elected");
        var configuration = await People.ConfigurationAsync();
        Assert.True(configuration.Canary is null && configuration.Version >= version + 2, "The model was listed before its canary had ended.");
        await People.PromotedAsync(hash, Limit);
        await StateAsync("voted.elected", "ready");
        await AnswersAsync("elected");

        await People.PromotedAsync(await ApproveAsync(new QuarantineExpert(id, "a test")), Limit);
        await StateAsync("voted", "quarantined");
        await RefusedAsync(Chat("elected"));
        await RefusedAsync(Chat("voted.elected"));

        await People.PromotedAsync(await ApproveAsync(new RemoveExpert(id)), Limit);
        await UntilAsync(async () => (await Router.ExpertsAsync()).All(expert => !expert.Id.StartsWith("voted", StringComparison.Ordinal)), "the server is gone");
        await RunAsync("ledger", "verify");
    }

    [SkippableFact]
    public async Task The_vote_for_an_unreachable_server_is_rolled_back()
    {
        await BeginAsync();
        var server = await mesh.StartLlamaAsync("calls", "dead");
        server.Process.Kill();
        var hash = await ApproveAsync(new AdmitExpert(new() { Id = ExpertId.Parse("dead"), ModelPath = MeshWithServers.AddressOf(server) }));
        Assert.Equal("undone", await People.OverAsync(hash));
        await UntilAsync(async () => (await Router.ExpertsAsync()).All(expert => expert.Id != "dead"), "the server is gone");
    }

    [SkippableFact]
    public async Task An_untrusted_machines_server_answers_only_by_its_own_name()
    {
        await BeginAsync();
        var (url, theirs) = (mesh["llama-chats"].Url, "kim.llama-chats");
        await mesh.JoinAsync("kim", $"server:{url}?key_file={mesh.KeyFile}", MeshFixture.FreePort());
        await StateAsync(theirs, "ready");
        await AnswersAsync(theirs);
        await RefusedAsync(Chat(theirs, new { mesh = new { own_machines = true } }));
        await SwitchAsync($"{IdOf(url)}.llama-chats", "offline");
        try
        {
            await RefusedAsync(Chat("llama-chats"));
        }
        finally
        {
            await SwitchAsync($"{IdOf(url)}.llama-chats", "online");
            await People.RevokeAsync("ada", "kim");
        }
        await UntilAsync(async () => (await Router.ExpertsAsync()).All(expert => expert.Id != theirs), "the machine's model is gone");
    }

    [SkippableFact]
    public async Task A_server_that_was_added_at_run_time_is_back_after_a_restart()
    {
        await BeginAsync();
        await AddAsync("added", MeshWithServers.AddressOf(await mesh.StartLlamaAsync("chats", "kept")));
        await StateAsync("added.kept", "ready");
        await mesh.Host.ReplaceAsync("router", Limit);
        await WholeAsync();
        await StateAsync("added.kept", "ready");
        await AnswersAsync("kept");
        await AnswersAsync("far");
        await RemoveAsync("added");
    }

    private async Task<string> ApproveAsync(Operation operation)
    {
        var hash = await People.ProposeAsync("ada", operation);
        await People.ApproveOpenAsync(hash, "ben", "cleo");
        return hash;
    }
}
