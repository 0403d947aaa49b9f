using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Governance.Http.Joining;
using Mesh.Platform.Paths;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.EndToEnd.Tests;

public abstract class JoinContract<TMesh>(TMesh mesh) : IClassFixture<TMesh>, IDisposable where TMesh : JoinableMesh
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-join-").FullName;

    [SkippableFact]
    public async Task A_machine_joins_answers_comes_back_and_is_put_out()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var token = await mesh.InviteAsync("sam");
        await using (var machine = new JoinedProcess(_folder, token))
        {
            await mesh.AnswersAsync("sam", machine);
            Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?"));
            await Eventually.AnswersAsync(async () =>
            {
                await mesh.TryAskAsync("sam");
                var experts = JsonNode.Parse(await mesh.Router.GetStringAsync("/mesh/experts"))!["experts"]!.AsArray();
                return (int?)experts.Single(e => (string?)e!["id"] == "sam")!["audits"]?["passed"] > 0;
            }, "it has passed an audit", Limit);

            // The token worked once; what it is about is said where it is refused.
            var (code, said) = await MeshTool.RunAsync(mesh.Data, "join", token, "--models", JoinedProcess.Model, "--data", Path.Combine(_folder, "other"));
            Assert.True(code == 1 && said.Contains("This invitation was already used", StringComparison.Ordinal), $"{code}: {said}");

            // As when its cable is pulled: nobody waits longer than for any expert.
            machine.Kill();
            Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?"));
        }
        await using (var machine = new JoinedProcess(_folder, null))
        {
            await mesh.AnswersAsync("sam", machine);
            // A gateway dies: the machine has dialled the other one too.
            await mesh.ReplaceAsync("worker-1", Limit);
            await mesh.AnswersAsync("sam", machine);

            var (code, said) = await mesh.RevokeAsync("sam");
            Assert.True(code == 0, said);
            await Eventually.AnswersAsync(async () => (await mesh.Router.ExpertsAsync()).All(e => e.Id != "sam"), "the router has no expert 'sam'", Limit);
            Assert.Equal(1, await machine.ExitAsync(Limit));
            await machine.SaysAsync("revoked", Limit);
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_machine_whose_model_is_none_says_so_and_comes_back_with_two_others_one_of_them_by_name()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var (token, broken) = (await mesh.InviteAsync("lee"), Path.Combine(_folder, "page.gguf"));
        await File.WriteAllTextAsync(broken, "<html>Not found</html>");
        await using (var first = new JoinedProcess(_folder, token, models: broken))
        {
            Assert.Equal(1, await first.ExitAsync(Limit));
            await first.SaysAsync("lee cannot run here", Limit);
        }
        await using var hub = await StandInHub.StartAsync();
        hub.Add("ada/sums-GGUF", "sums.gguf", await File.ReadAllBytesAsync(JoinedProcess.Model));
        string[] launcher = ["env", $"HF_HOME={_folder}/hub", $"HF_ENDPOINT={hub.Url}", "HF_TOKEN="];
        await using var machine = new JoinedProcess(_folder, token, launcher, $"hf:ada/sums-GGUF/sums.gguf;{JoinedProcess.Model}");
        await mesh.AnswersAsync("lee.sums", machine);
        await mesh.AnswersAsync("lee.arithmetic", machine);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_machine_brings_another_family_and_an_encoder_with_their_tokenizers()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var models = $"{TestData.Family("qwen3")};{TestData.Family("bert")}";
        await using var machine = new JoinedProcess(_folder, await mesh.InviteAsync("max"), models: models);
        await SucceedsAsync("/v1/chat/completions", new { model = "max.qwen3", messages = new[] { new { role = "user", content = "Hello" } }, max_tokens = 2 });
        await SucceedsAsync("/v1/embeddings", new { model = "max.bert", input = "Hello" });
        Assert.Contains("42", await mesh.Router.AskAsync("What is 17 + 25?"));

        Task SucceedsAsync(string path, object request)
        {
            var said = "";
            return Eventually.HoldsAsync(async () =>
            {
                using var response = await mesh.Router.PostAsJsonAsync(path, request);
                said = await response.Content.ReadAsStringAsync();
                return response.IsSuccessStatusCode;
            }, $"{path} answers", Limit, () => $"{said} {machine.Said}");
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_machine_without_models_fetches_what_the_mesh_needs_and_serves_it_again_after_leaving()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using (var stranger = new JoinedProcess(Path.Combine(_folder, "stranger"), await mesh.InviteAsync("eve"), models: ""))
        {
            Assert.Equal(1, await stranger.ExitAsync(Limit));
            await stranger.SaysAsync("Mesh__UntrustedReplicas=true", Limit);
        }
        await using (var machine = new JoinedProcess(_folder, await mesh.InviteAsync("pi", "--own"), models: ""))
        {
            await mesh.AnswersAsync("pi.arithmetic", machine);
            await machine.SaysAsync("pi.arithmetic answers as a replica of 'arithmetic'.", Limit);
            Assert.DoesNotMatch(@"% of|pi\.unix", machine.Said);
            machine.Interrupt();
            Assert.Equal(0, await machine.ExitAsync(Limit));
        }
        await using var again = new JoinedProcess(_folder, null, models: "");
        await again.SaysAsync("pi.arithmetic answers in the mesh", Limit);
        Assert.DoesNotContain("This machine takes", again.Said);
        Assert.Equal((0, 0), ((await mesh.RevokeAsync("eve")).Code, (await mesh.RevokeAsync("pi")).Code));
    }

    [SkippableTheory, InlineData("kay", "dies"), InlineData("zoe", "sleeps"), InlineData("ivy", "leaves"), Trait("Suite", "Full")]
    public async Task An_answer_goes_on_at_another_replica_when_its_machine_is_gone(string name, string fault)
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var machine = new JoinedProcess(_folder, await mesh.InviteAsync(name, "--own"));
        await machine.SaysAsync($"{name} answers as a replica of 'arithmetic'.", Limit);
        await mesh.AnswersAsync(name, machine);
        await mesh.SetWorkersReplicaAsync(online: false);
        using var answer = await LongAnswer.BeginSumAsync(mesh.Router, "arithmetic");
        await mesh.SetWorkersReplicaAsync(online: true);
        Action strike = fault switch { "dies" => machine.Kill, "sleeps" => machine.Freeze, _ => machine.Interrupt };
        strike();
        await answer.FinishAsync();
        if (fault == "leaves")
            Assert.Equal(0, await machine.ExitAsync(Limit));
        Assert.Equal(0, (await mesh.RevokeAsync(name)).Code);
    }

    [SkippableFact]
    public async Task A_machine_without_a_model_asks_through_its_door_until_it_is_revoked()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await using var giver = new JoinedProcess(Path.Combine(_folder, "giver"), await mesh.InviteAsync("gil"));
        await using var machine = new JoinedProcess(Path.Combine(_folder, "joined"), await mesh.InviteAsync("dot", "--may-ask"), models: "");
        await machine.SaysAsync("This machine serves no model.", Limit);
        await giver.SaysAsync("may not ask the mesh", Limit);
        await mesh.AnswersAsync("gil", giver);

        using var door = new HttpClient { BaseAddress = new(DoorAddress.Find(_folder)!), Timeout = Limit };
        using (var answer = await LongAnswer.BeginSumAsync(door, "gil"))
            await answer.FinishAsync();
        (await door.PostAsJsonAsync("/v1/embeddings", new { model = "arithmetic", input = "17" })).EnsureSuccessStatusCode().Dispose();
        foreach (var path in (string[])["/dapr/subscribe", "/chorus/halt", "/governance/machines"])
            Assert.Equal(HttpStatusCode.Forbidden, (await door.GetAsync(path)).StatusCode);
        var listed = (await MeshTool.RunAsync(mesh.Data, "machines", "--url", mesh.Router.BaseAddress!.ToString())).Said;
        Assert.Matches("dot +0 requests, 0 tokens +2 requests, 490 tokens", listed);
        Assert.Matches(@"gil +[1-9]\d* requests, \d{3,} tokens +-", listed);
        foreach (var command in (string[][])[["list"], ["ps"], ["chat", "arithmetic", "What is 17 + 25?"], ["run", "arithmetic", "What is 17 + 25?"]])
        {
            var (code, said) = await MeshTool.RunAsync(_folder, command);
            Assert.True(code == 0 && said.Contains(command.Length == 1 ? "arithmetic" : "17 + 25", StringComparison.Ordinal), said);
        }

        Assert.Equal(0, (await MeshTool.RunAsync(mesh.Data, "ledger", "verify", "--url", mesh.Router.BaseAddress.ToString())).Code);

        Assert.Equal((0, 0), ((await mesh.RevokeAsync("dot")).Code, (await mesh.RevokeAsync("gil")).Code));
        Assert.Equal(1, await machine.ExitAsync(Limit));
    }

    /// <summary>Its users can see who is in the mesh, and by whose word. Who only reaches a gateway cannot.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task Who_is_invited_and_who_joined_is_on_record()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        var token = JoinToken.Parse(await mesh.InviteAsync("kim"));
        var records = await mesh.MachinesAsync();
        Assert.Contains(records.GetProperty("invitations").EnumerateArray(), i => i.GetProperty("machine").GetString() == "kim" && i.GetProperty("member").GetString() == "ada");
        Assert.Equal(2, records.GetProperty("gateways").GetArrayLength());
        var (code, said) = await MeshTool.RunAsync(mesh.Data, "invite", "--name", "kim.b", "--url", mesh.Router.BaseAddress!.ToString());
        Assert.True(code != 0 && said.Contains("a machine's name must be", StringComparison.Ordinal), said);
        (code, said) = await MeshTool.RunAsync(mesh.Data, "invite", "--name", "code", "--url", mesh.Router.BaseAddress.ToString());
        Assert.True(code == 1 && said.Contains("The mesh already has an expert 'code'", StringComparison.Ordinal), said);

        using var passerBy = new HttpClient(new SocketsHttpHandler { SslOptions = new() { RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null } });
        passerBy.DefaultRequestHeaders.Add(MeshProtocol.Header, MeshProtocol.Text);
        Assert.DoesNotContain("ada", await passerBy.GetStringAsync($"https://{token.Gateways[0]}/mesh"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await passerBy.GetAsync($"https://{token.Gateways[0]}/genesis")).StatusCode);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}

[Trait("Suite", "Full")]
public sealed class JoinOnTheEmbeddedSidecarTests(JoinableOnTheEmbeddedSidecar mesh) : JoinContract<JoinableOnTheEmbeddedSidecar>(mesh);

[Trait("Suite", "Full")]
public sealed class JoinOnDaprdTests(JoinableOnDaprd mesh) : JoinContract<JoinableOnDaprd>(mesh);

[Trait("Suite", "CI")]
public sealed class JoinUnderServeTests(JoinableUnderServe mesh) : JoinContract<JoinableUnderServe>(mesh);
