using System.Text.Json;
using Mesh.Contracts.Experts;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Admin;

public sealed class ExampleEndpointsTests
{
    private static readonly string[] Five = ["a", "b", "c", "d", "e"], Others = ["f", "g", "h", "i", "j", "k"];

    [Fact]
    public async Task A_machine_brings_examples_for_a_new_expert_but_not_for_one_that_it_copies()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnWorker("code", 1).OnMachine("sam", 1, isOwn: true, examples: Five).OnMachine("kim", 2, isOwn: false, examples: Five)
            .OnMachine("lee", 2, isOwn: false, examples: Others).ApplyAsync();
        // Until the worker has hashed its file, every machine may be a replica of it.
        await mesh.Directory.UntilAsync(() => mesh.Directory.ExpertOf(ExpertId.Parse("lee")).Value == "kim", "lee is a replica of kim");
        Assert.All(["code", "sam"], name => Assert.Empty(mesh.Directory.ExamplesOf(ExpertId.Parse(name))));
        Assert.Equal(Five, await GetAsync(mesh, "lee"));
        Assert.Same(mesh.Directory.ExamplesOf(ExpertId.Parse("kim")), mesh.Directory.ExamplesOf(ExpertId.Parse("lee")));
    }

    [Fact]
    public async Task An_admin_replaces_and_clears_what_a_machine_claims()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnMachine("kim", 2, isOwn: false, examples: Five).ApplyAsync();
        (await PutAsync(mesh, "kim", Others)).EnsureSuccessStatusCode();
        Assert.Equal(Others, await GetAsync(mesh, "kim"));
        Assert.Equal(6, (await mesh.Client.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts")[0].GetProperty("example_count").GetInt32());
        (await PutAsync(mesh, "kim", [])).EnsureSuccessStatusCode();
        Assert.Empty(await GetAsync(mesh, "kim"));
    }

    [Fact]
    public async Task A_wrong_list_an_unknown_expert_and_one_that_a_vote_admitted_are_refused()
    {
        await using var mesh = await ScriptedMesh.StartAsync();
        await mesh.OnWorker("code", 1).OnMachine("kim", 2, isOwn: true).ApplyAsync();
        await RefusedAsync(PutAsync(mesh, "kim", ["a"]), 400, "has 1 question; it must have 5 to 20.");
        await RefusedAsync(PutAsync(mesh, "kim", null), 400, "examples");
        await RefusedAsync(PutAsync(mesh, "nobody", Five), 404, "There is no expert");
        await RefusedAsync(PutAsync(mesh, "code", Five), 403, "mesh propose examples code");
        await RefusedAsync(mesh.Client.PostAsJsonAsync("/mesh/experts", new { id = "x", model_path = "/x.gguf", examples = Five.Append("A") }), 400, "twice");

        static async Task RefusedAsync(Task<HttpResponseMessage> asked, int status, string words)
        {
            using var response = await asked;
            Assert.Contains(words, await response.Content.ReadAsStringAsync());
            Assert.Equal(status, (int)response.StatusCode);
        }
    }

    private static Task<HttpResponseMessage> PutAsync(ScriptedMesh mesh, string name, string[]? examples) =>
        mesh.Client.PutAsJsonAsync($"/mesh/experts/{name}/examples", new { examples });

    private static async Task<string[]> GetAsync(ScriptedMesh mesh, string name) =>
        (await mesh.Client.GetFromJsonAsync<JsonElement>($"/mesh/experts/{name}/examples")).GetProperty("examples").Deserialize<string[]>()!;
}
