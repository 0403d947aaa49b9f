using System.Net.Http.Json;
using System.Text.Json;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests;

/// <summary>A mesh whose two workers take in machines that join.</summary>
public abstract class JoinableMesh(string sidecar, int gateway, string address = "127.0.0.1", string transport = "direct", params string[] more)
    : MeshFixture([$"--Mesh:Sidecar={sidecar}", $"--Mesh:Gateway:Address={address}", $"--Mesh:Gateway:Port={gateway}", $"--Mesh:Transport={transport}", .. more])
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private string Url => Router.BaseAddress!.ToString();

    /// <summary>One with a free neighbour, for the second worker.</summary>
    internal static int TwoPorts() => Enumerable.Range(0, 1000).Select(_ => Ports.Free(1)[0]).First(port => Ports.AreFree(port, port + 1));

    /// <returns>The token of a new invitation.</returns>
    internal async Task<string> InviteAsync(string name, params string[] more)
    {
        // Both gateways have to have a certificate first.
        await Eventually.AnswersAsync(async () => (await MachinesAsync()).GetProperty("gateways").GetArrayLength() == 2, "both workers are gateways", Limit);
        var answer = await MeshTool.RunAsync(Data, ["invite", "--name", name, "--url", Url, "--json", .. more]);
        Assert.True(answer.Code == 0, answer.Said);
        return JsonElement.Parse(answer.Said[answer.Said.IndexOf('{')..(answer.Said.IndexOf('}') + 1)]).GetProperty("token").GetString()!;
    }

    /// <summary>What governance says of machines.</summary>
    internal async Task<JsonElement> MachinesAsync() => JsonElement.Parse(await Router.GetStringAsync("/governance/machines"));

    internal Task<(int Code, string Said)> RevokeAsync(string name) => MeshTool.RunAsync(Data, "revoke", name, "--url", Url);

    /// <summary>Waits until the machine's expert, which adds, answers in the mesh.</summary>
    internal async Task AnswersAsync(string name, JoinedProcess machine)
    {
        string? answer = null;
        await Eventually.HoldsAsync(async () =>
        {
            Assert.True(machine.ExitCode is null, $"'{name}' has ended. {machine.Said}");
            // One that is gone may be called ready for another moment.
            return await IsReadyAsync(name) && (answer = await TryAskAsync(name)) is not null;
        }, $"'{name}' answers", Limit, () => machine.Said);
        Assert.Equal("17 + 25 = 42", answer);
    }

    /// <summary>Switches the workers' replica of the expert that adds. While it is offline, only joined machines serve that expert.</summary>
    internal async Task SetWorkersReplicaAsync(bool online)
    {
        (await Router.PostAsync($"/mesh/experts/arithmetic/{(online ? "online" : "offline")}", null)).EnsureSuccessStatusCode().Dispose();
        if (online)
            await Eventually.AnswersAsync(() => IsReadyAsync("arithmetic"), "the workers' replica is back", Limit);
    }

    internal async Task<bool> IsReadyAsync(string expert) => (await Router.ExpertsAsync()).Any(e => e.Id == expert && e.State == "ready");

    /// <returns>What an expert says to 17 + 25; null: it does not answer.</returns>
    internal async Task<string?> TryAskAsync(string expert)
    {
        using var response = await Router.PostAsJsonAsync("/v1/chat/completions", RouterClient.Chat("What is 17 + 25?", expert));
        var body = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonElement.Parse(body).GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString() : null;
    }
}

/// <summary>Over actors; the tests between hosts have this sidecar with direct streams.</summary>
public sealed class JoinableOnTheEmbeddedSidecar() : JoinableMesh("embedded", TwoPorts(), transport: "actor");

public sealed class JoinableOnDaprd() : JoinableMesh("daprd", TwoPorts())
{
    public override string? Missing => DaprPrograms.Missing;
}

public sealed class JoinableUnderServe() : JoinableMesh("embedded", TwoPorts())
{
    protected override bool IsServed => true;
}
