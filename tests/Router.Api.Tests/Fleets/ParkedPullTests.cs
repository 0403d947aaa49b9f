using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Testing;
using Router.Api.Tests.Protocols.Ollama;

namespace Router.Api.Tests.Fleets;

[Trait("Suite", "Full")]
public sealed class ParkedPullTests : PullingTest
{
    protected override string[] WorkerSettings => ["--Mesh:Worker:OnlyFleets=true"];

    [Fact]
    public async Task A_pull_and_a_registration_succeed_although_no_worker_could_load_the_model()
    {
        const string Name = "hf.co/ada/Unix-GGUF:Q8_0";
        Assert.Equal("success", (await Client.LinesAsync("pull", $"{{'model':'{Name}'}}"))[^1].Text("status"));
        Assert.True(await IsParkedAsync(Name));

        using var added = await Client.PostAsJsonAsync("/mesh/experts", new { id = "again", model_path = "hf:ada/Unix-GGUF:Q8_0" });
        Assert.Equal(202, (int)added.StatusCode);
        await Signals.UntilAsync(() => IsParkedAsync("again"), "its header is read");
    }

    /// <summary><c>mesh pull</c> ends when this list has the model's card.</summary>
    private async Task<bool> IsParkedAsync(string name) =>
        (await Client.GetFromJsonAsync<JsonNode>($"/mesh/experts?only={name}"))!["experts"]![0] is { } expert
        && expert["model"] is not null && (string?)expert["reason"] == "It runs on the workers of a fleet.";
}
