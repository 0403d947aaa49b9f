using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Features.Audits;
using Mesh.Fieldprint.Audits;
using Mesh.Platform.Keys;
using Mesh.Store;
using Mesh.Testing;
using Mesh.Testing.Models;
using Mesh.Testing.Tools;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Router.Api.Tests.Features.Audits;

/// <summary>Real workers behind the real router: one that answers otherwise than the model it declares is found out, whatever it does, and an honest one is left in peace.</summary>
[Trait("Suite", "Full")]
public sealed class AuditTests
{
    [Fact]
    public async Task An_honest_expert_proves_itself()
    {
        await using var mesh = await AuditedMesh.StartAsync(null);
        for (var seed = 0; seed < 4; seed++)
            await mesh.AskAsync(seed);
        var audits = await mesh.AuditsAsync(sessions: 4);
        Assert.Equal(("honest", 4), (audits.GetProperty("verdict").GetString(), audits.GetProperty("passed").GetInt32()));
        Assert.Equal(0.02, audits.GetProperty("share").GetDouble());
        Assert.Equal(audits.ToString(), (await mesh.ExpertAsync()).GetProperty("audits").ToString());
        await mesh.ReachesAsync("ready");
    }

    [Fact]
    public async Task An_audit_of_an_answer_with_a_call_runs_no_call()
    {
        await using var server = await StandInMcp.StartAsync();
        server.Add("now", _ => "noon", schema: """{"type":"object","properties":{},"additionalProperties":false}""");
        await using var mesh = await AuditedMesh.StartAsync(null, null, $"--Mesh:Tools:Servers:clock:Url={server.Url}");

        using var answer = await mesh.ChatAsync(new
        {
            model = "mesh",
            messages = new[] { new { role = "user", content = "Time?" } },
            tools = new[] { new { type = "mcp", server_label = "clock", require_approval = "never" } },
            tool_choice = "required",
            parallel_tool_calls = false,
            max_tokens = 80,
            temperature = 0,
        });

        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        Assert.Equal("honest", (await mesh.AuditsAsync(sessions: 2)).GetProperty("verdict").GetString());
        Assert.Single(server.Calls);
    }

    public static TheoryData<string> Lies => ["another model", "a 4-bit copy", "a skipped layer", "the answer before", "another temperature", "a pushed token", "certain scores"];

    [Theory, MemberData(nameof(Lies))]
    public async Task A_false_expert_is_taken_out_of_the_mixture(string lie)
    {
        using var folder = new TemporaryFolder();
        var copy = Path.Combine(folder.Path, "code.gguf");
        // An expert that answers alone is asked for no scores.
        string[] others = lie == "certain scores" ? [$"--Mesh:Models={Checkout.Model("code")};{Checkout.Model("unix")}"] : [];
        await using var mesh = await AuditedMesh.StartAsync(lie switch
        {
            "another model" => new FalseLoader(Checkout.Model("generalist")),
            "a 4-bit copy" => Forge(ForgedModel.RoundTo4Bits),
            "a skipped layer" => Forge((source, target) => ForgedModel.SkipLayer(source, target, layer: 2)),
            "the answer before" => new FalseLoader(lie: Delay()),
            "another temperature" => new FalseLoader(lie: reply => Change(reply, (log, _) => log * 0.8f)),
            "a pushed token" => new FalseLoader(lie: reply => Change(reply, (log, isBest) => isBest ? log - 1 : log)),
            _ => new FalseLoader(lie: Claim),
        }, null, others);
        await mesh.AskAsync(1);
        var audits = await mesh.AuditsAsync(sessions: 1);
        Assert.Equal("breach", audits.GetProperty("verdict").GetString());
        await mesh.ReachesAsync("offline");

        FalseLoader Forge(Action<string, string> forge)
        {
            forge(Checkout.Model("code"), copy);
            return new(copy);
        }
    }

    /// <summary>Log-probabilities that are 1 % off lie outside the file's limits and within the built-in ones; 20 % lie outside both.</summary>
    [Theory, InlineData(0, false, 0.99f, "breach"), InlineData(5, false, 0.99f, "honest"), InlineData(5, false, 0.8f, "breach"), InlineData(5, true, 0.99f, "breach")]
    public async Task A_claim_to_a_GPU_buys_the_built_in_limits_at_most(int gpuLayers, bool coversGpus, float factor, string verdict)
    {
        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "limits.json");
        new PrintLimits(1e-5, 0.005, 0.1, 0.1) { CoversGpus = coversGpus }.Save(file);
        var loader = new FalseLoader(lie: reply => Change(reply, (log, _) => log * factor), claimed: new(gpuLayers > 0 ? "CUDA0" : Hardware.Cpu, gpuLayers, 5, 0));
        await using var mesh = await AuditedMesh.StartAsync(loader, null, $"--Mesh:Fieldprint:LimitsFile={file}", "--Mesh:Gpu=off");
        await mesh.AskAsync(1);
        Assert.Equal(verdict, (await mesh.AuditsAsync(sessions: 1)).GetProperty("verdict").GetString());
    }

    [Fact]
    public async Task Who_hands_on_what_another_expert_answers_is_found_and_the_other_is_left_in_peace()
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(copied: "unix"), null, $"--Mesh:Models={Checkout.Model("code")};{Checkout.Model("unix")}");
        await mesh.AskAsync(1);
        Assert.Equal("breach", (await mesh.AuditsAsync(sessions: 1)).GetProperty("verdict").GetString());
        await mesh.ReachesAsync("offline");
        Assert.NotEqual("breach", (await mesh.AuditsAsync(sessions: 1, of: "unix")).GetProperty("verdict").GetString());
    }

    /// <summary>It says that it signs its answers, or says nothing, and signs none.</summary>
    [Theory, InlineData("1"), InlineData("")]
    public async Task Who_signs_nothing_is_audited_all_the_same(string said)
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(Checkout.Model("generalist")), said);
        await mesh.AskUntilOfflineAsync(most: 40);
    }

    /// <summary>The second best token gets 2 nats more in one answer of a hundred: no single session has to show it.</summary>
    [Fact]
    public async Task A_rare_lie_is_found_in_time()
    {
        var answers = 0;
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(lie: reply =>
        {
            if (reply.Distributions.Length == 0 || ++answers % 100 != 0)
                return;
            var second = reply.Distributions[0].LogProbabilities.ToArray().OrderDescending().ElementAt(1);
            Change(reply, (log, _) => log == second ? log + 2 : log);
        }), null, "--Mesh:Fieldprint:FirstAudits=100");
        await mesh.AskUntilOfflineAsync(most: 100);
    }

    [Fact]
    public async Task Who_lies_once_it_is_trusted_is_found_too()
    {
        var lies = false;
        await using var mesh = await AuditedMesh.StartAsync(
            new FalseLoader(lie: reply => Change(reply, (log, isBest) => isBest && lies ? log - 1 : log)), null, "--Mesh:Fieldprint:AuditShare=0.5");
        for (var seed = 0; seed < 4; seed++)
            await mesh.AskAsync(seed);
        Assert.Equal(4, (await mesh.AuditsAsync(sessions: 4)).GetProperty("passed").GetInt32());
        lies = true;
        await mesh.AskUntilOfflineAsync(most: 40);
    }

    /// <summary>Nobody can take it back, but whoever sends it on is told.</summary>
    [Fact]
    public async Task What_it_had_a_part_in_is_quarantined()
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(Checkout.Model("generalist")));
        var answer = await mesh.AskAsync(1);
        await mesh.IsQuarantinedAsync(answer);
    }

    [Fact]
    public async Task Whoever_disputes_it_can_read_the_session_again()
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(Checkout.Model("generalist")));
        await mesh.AskAsync(1);
        var evidence = await mesh.EvidenceAsync();
        Assert.Equal("code", evidence.Expert.Value);
        Assert.True(SessionReplay.Read(evidence.Steps).Distributions >= 40);
    }

    [Fact]
    public async Task The_session_of_a_failed_audit_goes_with_its_user_and_does_not_come_back()
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(Checkout.Model("generalist")));
        await mesh.AskAsync(1);
        var (evidence, data) = (await mesh.EvidenceAsync(), mesh.Services.GetServices<IUserData>().Single(one => one.Name == "audits"));
        Assert.Equal([UserIds.Local], await data.ListOwnersAsync(default));
        Assert.Empty(await data.ExportAsync(["bob:1"], default)!.ToListAsync());
        Assert.Equal(0, await data.DeleteAsync(["bob:1"], default));
        Assert.Equal("code", Assert.Single(await data.ExportAsync([UserIds.Local], default)!.ToListAsync()).GetProperty("expert").GetString());

        Assert.Equal(1, await data.DeleteAsync([UserIds.Local], default));

        var files = mesh.Services.GetRequiredService<BreachFiles>();
        Assert.Null(files.Keep(evidence));
        Assert.Empty(await data.ListOwnersAsync(default));

        // Earlier releases wrote the session alone.
        var session = SessionId.New();
        files.OnDrawn(session, new(CacheScope.OwnerOf("ann:1"), 0));
        var old = files.Keep(evidence with { Session = session })!;
        File.Delete(Path.ChangeExtension(old, "user"));
        Assert.Equal(1, await data.DeleteAsync(["bob:1"], default));
        Assert.Empty(Directory.GetFiles(Path.GetDirectoryName(old)!));
    }

    [Theory, InlineData(false, true), InlineData(true, false)]
    public async Task A_prompt_that_must_stay_in_memory_is_audited_and_not_saved(bool store, bool cache_prompt)
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(Checkout.Model("generalist")));
        using var answer = await mesh.ChatAsync(new
        {
            model = "mesh",
            messages = new[] { new { role = "user", content = "def mean(values):" } },
            max_tokens = 40,
            seed = 1,
            logit_bias = new Dictionary<string, int> { ["2"] = -100 },
            store,
            cache_prompt,
        });
        await mesh.IsQuarantinedAsync((await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString()!);
        await mesh.ReachesAsync("offline");

        // A session is saved last, so the auditor must have ended. In a host that is not stopping, that would count as a fault.
        mesh.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await mesh.Services.GetServices<IHostedService>().OfType<Auditor>().Single().StopAsync(default);
        Assert.Empty(await mesh.Services.GetRequiredService<BreachFiles>().ListOwnersAsync(default));
    }

    [Fact]
    public async Task An_expert_that_was_unloaded_since_is_audited_and_not_forgiven()
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(Checkout.Model("generalist")));
        await mesh.AskAsync(1, keepAlive: 0);
        await mesh.ReachesAsync("offline");
        await Signals.UntilAsync(async () => !(await mesh.ExpertAsync()).GetProperty("loaded").GetBoolean(), "it is unloaded");
        Assert.Equal("breach", (await mesh.AuditsAsync(sessions: 1)).GetProperty("verdict").GetString());
    }

    [Fact]
    public async Task People_can_let_it_in_again_and_it_is_audited_anew()
    {
        await using var mesh = await AuditedMesh.StartAsync(new FalseLoader(Checkout.Model("generalist")));
        await mesh.AskAsync(1);
        await mesh.ReachesAsync("offline");
        await mesh.EvidenceAsync();   // kept last: until then the breach can still bar the expert from a new session
        using (var back = await mesh.PostAsync("/mesh/experts/code/online"))
            Assert.True(back.IsSuccessStatusCode);
        await mesh.ReachesAsync("ready");
        await mesh.AskAsync(2);
        await mesh.ReachesAsync("offline");
    }

    /// <summary>As from a cache that nobody brought up to date.</summary>
    private static Action<StepReply> Delay()
    {
        SparseDistribution? last = null;
        return reply =>
        {
            foreach (var distribution in reply.Distributions)
            {
                var now = Copy(distribution);
                distribution.CopyFrom(last ?? now);
                last = now;
            }
        };
    }

    private static SparseDistribution Copy(SparseDistribution distribution)
    {
        var copy = new SparseDistribution();
        copy.CopyFrom(distribution);
        return copy;
    }

    private static void Claim(StepReply reply)
    {
        var scores = reply.ScoreCount;
        var copy = reply.Distributions.ToArray().Select(Copy).ToArray();
        reply.Reset(reply.Session, reply.Turn, reply.Status);
        for (var i = 0; i < scores; i++)
            reply.AddScore(0);
        foreach (var distribution in copy)
            reply.AddDistribution().CopyFrom(distribution);
    }

    /// <summary>Changes log-probabilities and has them add up to 1 again.</summary>
    internal static void Change(StepReply reply, Func<float, bool, float> change)
    {
        foreach (var distribution in reply.Distributions)
        {
            var (ids, before, tail) = (distribution.Ids.ToArray(), distribution.LogProbabilities.ToArray(), distribution.Tail);
            float[] logs = [.. before.Select(log => change(log, log == before.Max()))];
            var sum = logs.Sum(MathF.Exp) + tail;
            distribution.Clear();
            for (var i = 0; i < ids.Length; i++)
                distribution.Add(ids[i], logs[i] - MathF.Log(sum));
            distribution.Tail = tail / sum;
        }
    }
}
