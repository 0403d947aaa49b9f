using System.Net.Http.Json;
using System.Text.Json;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Mesh.Governance.Acts;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.EndToEnd.Tests;

/// <summary>What AppHost does for the processes of a mesh. That is the same over each transport, so one of them is enough.</summary>
public abstract partial class MeshProcesses<TFixture>(TFixture mesh) : MeshTests<TFixture>(mesh) where TFixture : MeshFixture
{
    [SkippableFact]
    public async Task A_killed_router_comes_back_at_its_port()
    {
        var address = Router.BaseAddress;
        await KilledAsync("router");
        Assert.Equal(address, Fixture.App.GetEndpoint("router"));
        await RecoveredAsync();
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task What_is_told_to_stop_by_a_signal_comes_back()
    {
        foreach (var resource in (string[])["worker-1", "router", .. Fixture.Sidecars])
        {
            await UpAsync(resource);
            var told = await Fixture.SignalAsync(resource, Terminate, Recovery);
            await ReplacedAsync(resource, told);
        }
        await RecoveredAsync();
    }

    [SkippableFact]
    public async Task What_a_person_stops_stays_stopped_until_it_is_started_again()
    {
        await UpAsync("worker-1");
        await Fixture.App.ResourceCommands.ExecuteCommandAsync("worker-1", KnownResourceCommands.StopCommand);
        await Fixture.App.ResourceNotifications.WaitForResourceAsync("worker-1", KnownResourceStates.Finished).WaitAsync(Recovery);
        // The other worker carries all six meanwhile, for longer than a crashed one is away.
        await RecoveredAsync();
        Assert.True(Fixture.App.ResourceNotifications.TryGetCurrentState("worker-1", out var now));
        Assert.Equal(KnownResourceStates.Finished, now.Snapshot.State?.Text);
        await Fixture.App.ResourceCommands.ExecuteCommandAsync("worker-1", KnownResourceCommands.StartCommand);
        await UpAsync("worker-1");
        await RecoveredAsync();
    }

    [SkippableFact]
    public async Task A_crash_is_shown_in_the_state_and_in_the_log_of_the_resource()
    {
        await UpAsync("worker-2");
        var shown = Fixture.App.ResourceNotifications.WaitForResourceAsync("worker-2", e => e.Snapshot.State?.Text == KnownResourceStates.Exited).WaitAsync(Recovery);
        await KilledAsync("worker-2");
        await shown;
        var worker = Fixture.App.Services.GetRequiredService<DistributedApplicationModel>().Resources.Single(r => r.Name == "worker-2");
        using var limit = new CancellationTokenSource(Recovery);
        await foreach (var batch in Fixture.App.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(worker).WithCancellation(limit.Token))
            if (batch.Any(line => line.Content.Contains("restarting in")))
                break;
        await RecoveredAsync();
    }

    [SkippableFact]
    public async Task A_router_that_is_told_to_stop_ends_its_streams_or_says_why()
    {
        await UpAsync("router");
        var told = Fixture.Pid("router");
        using var answer = await LongAnswer.BeginAsync(Router, Verse);
        await Fixture.SignalAsync("router", Terminate, Recovery);
        var last = (await answer.RestAsync())[^1];
        Assert.True(last == "[DONE]" || last.Contains("shutting_down"), last);
        await ReplacedAsync("router", told);
        await RecoveredAsync();
    }
}

[Collection(nameof(EmbeddedMesh)), Trait("Suite", "Full")]
public sealed class ProcessesOnTheEmbeddedSidecar(EmbeddedMesh mesh) : MeshProcesses<EmbeddedMesh>(mesh)
{
    /// <summary>Not on daprd, whose placement hashes: with some ports all six have one home.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task Embeddings_and_receipts_are_whole_while_experts_move_to_a_worker_that_is_back()
    {
        // A new mesh gives no receipts before its genesis, and that waits for the key of worker-1.
        await Eventually.AnswersAsync(async () =>
        {
            using var status = await Router.GetAsync("/mesh/status");
            return status.Headers.TryGetValues("x-mesh-lease", out var lease) && lease.Single() == "held";
        }, "the router is governed", Recovery);
        await UpAsync("worker-1");
        await Fixture.App.ResourceCommands.ExecuteCommandAsync("worker-1", KnownResourceCommands.StopCommand);
        try
        {
            await Fixture.App.ResourceNotifications.WaitForResourceAsync("worker-1", KnownResourceStates.Finished).WaitAsync(Recovery);
            await Eventually.AnswersAsync(
                async () => (await Router.ExpertsAsync()).All(e => e is { State: "ready", Worker: "worker-2" }), "worker-2 has all experts", Recovery);
        }
        finally
        {
            await Fixture.App.ResourceCommands.ExecuteCommandAsync("worker-1", KnownResourceCommands.StartCommand);
        }
        await Task.WhenAll(UntilMovedAsync(EmbedsAsync), UntilMovedAsync(HasItsHashInAReceiptAsync));
        await RecoveredAsync();

        Task UntilMovedAsync(Func<string, Task> check) => Eventually.AnswersAsync(async () =>
        {
            var experts = await Router.ExpertsAsync();
            await Task.WhenAll(experts.Select(e => check(e.Id)));
            return experts.Any(e => e.Worker == "worker-1");
        }, "worker-1 has an expert again", Recovery);
    }

    private async Task EmbedsAsync(string expert)
    {
        using var response = await Router.PostAsJsonAsync("/v1/embeddings", new { model = expert, input = "And God said" });
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task HasItsHashInAReceiptAsync(string expert)
    {
        using var response = await Router.PostAsJsonAsync("/v1/completions", new { model = expert, prompt = Verse, max_tokens = 1, mesh = new { receipt = true } });
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        var note = JsonElement.Parse(body).GetProperty("mesh").GetProperty("receipt").GetProperty("note").GetString()!;
        Assert.NotNull(Assert.Single(SignedAct.Parse<AnswerStatement>(note).Act.Experts).Model);
    }
}

[Collection(nameof(DaprdMesh)), Trait("Suite", "Full")]
public sealed class ProcessesOnRealDapr(DaprdMesh mesh) : MeshProcesses<DaprdMesh>(mesh);
