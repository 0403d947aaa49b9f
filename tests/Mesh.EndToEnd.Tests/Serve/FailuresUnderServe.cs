using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Serve;

/// <summary>What <c>mesh serve</c> survives. It has two processes, and only that of the models can die without ending a stream.</summary>
[Collection(nameof(ServedMesh)), Trait("Suite", "Full")]
public sealed class FailuresUnderServe(ServedMesh mesh) : MeshTests<ServedMesh>(mesh)
{
    private const string Models = "worker-1";

    [SkippableTheory, InlineData("mesh"), InlineData("scripture")]
    public async Task A_stream_outlives_the_process_of_its_models(string model)
    {
        var parent = Fixture.Pid("router");
        await OutlivesAsync([Models], model);
        Assert.Equal(parent, Fixture.Pid("router"));
        await Fixture.Serve!.SaysAsync("worker-1 crashed or was killed");
    }

    [Fact]
    public async Task A_killed_parent_leaves_no_orphan_and_loses_nothing_that_it_acknowledged()
    {
        var people = await new People(Router, Fixture.Data).ReadyAsync(Recovery);
        var child = Assert.Single(Fixture.Serve!.Children);
        using var kept = await Router.PostAsJsonAsync("/v1/responses", new { model = "arithmetic", input = "What is 17 + 25?", temperature = 0, store = true });
        var response = (await kept.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString()!;
        var hash = await people.ProposeAsync("ada", new SetRateLimit(100_000));
        await people.ApproveAsync(hash, "ben");

        await KilledAsync("router");
        await Eventually.HoldsAsync(() => !ServeProcess.IsAlive(child));
        await RecoveredAsync();
        await people.ReadyAsync(Recovery);
        Assert.Contains("42", await Router.GetStringAsync($"/v1/responses/{response}"));
        // Two votes decide it, so the first is still there.
        Assert.Equal((HttpStatusCode.OK, null), await people.VoteAsync("cleo", hash, VoteChoice.Approve));
        Assert.Equal("promoted", await people.OverAsync(hash));
        await people.VerifyLedgerAsync();
    }

    /// <summary>Anything on this machine may try the private ports.</summary>
    [Fact]
    public async Task It_listens_only_on_loopback_and_its_private_ports_need_a_token()
    {
        await UpAsync("selfprompt");
        await Fixture.Serve!.SaysAsync("gRPC:");
        var listeners = ListenersOf([Fixture.Serve.Parent.Id, .. Fixture.Serve.Children]);
        Assert.All(listeners, listener => Assert.True(IPAddress.IsLoopback(listener.Address), $"{listener}"));
        var stopPort = File.ReadAllText(Path.Combine(Fixture.Data, "stop-port")).Split(' ')[0];
        using var http = new HttpClient();
        var refused = 0;
        foreach (var listener in listeners.Where(listener => $"{listener.Port}" != stopPort))
            foreach (var path in (string[])["/dapr/config", "/v1.0/metadata"])
            {
                // A port of gRPC refuses HTTP/1.1 altogether.
                using var answer = await http.GetAsync($"http://{listener}{path}");
                Assert.False(answer.IsSuccessStatusCode, $"{listener}{path}");
                refused += answer.StatusCode == HttpStatusCode.Unauthorized ? 1 : 0;
            }
        Assert.True(refused >= 15, $"{refused} refusals");
    }

    private static IPEndPoint[] ListenersOf(int[] processes)
    {
        using var ss = Process.Start(new ProcessStartInfo("ss", "-Hltnp") { RedirectStandardOutput = true })!;
        return
        [
            .. from line in ss.StandardOutput.ReadToEnd().Split('\n')
               where processes.Any(pid => line.Contains($"pid={pid},", StringComparison.Ordinal))
               select IPEndPoint.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[3].Replace("*", "0.0.0.0")),
        ];
    }
}
