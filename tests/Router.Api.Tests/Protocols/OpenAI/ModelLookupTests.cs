using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Protocols.OpenAI;

public sealed class ModelLookupTests
{
    private const string Name = "acme/Heron-4B:Q8_0";

    [Fact]
    public async Task An_expert_is_listed_and_answers_under_its_given_name_in_every_API()
    {
        await using var router = await RouterHost.StartNamedAsync(Name, "beta");
        var models = await router.Client.GetFromJsonAsync<JsonElement>("/v1/models");
        Assert.Equal(["mesh", Name, "beta"], models.GetProperty("data").EnumerateArray().Select(m => m.GetProperty("id").GetString()));
        foreach (var asked in new[] { Name, Uri.EscapeDataString(Name), Name.ToUpperInvariant(), "acme-heron-4b-q8_0" })
            Assert.Equal(Name, (await router.Client.GetFromJsonAsync<JsonElement>($"/v1/models/{asked}")).GetProperty("id").GetString());
        const string Chat = """ "max_tokens": 1, "messages": [ { "role": "user", "content": "x" } ] """;
        (string Path, string Fields)[] requests =
            [("chat/completions", Chat), ("messages", Chat), ("completions", "\"prompt\": \"x\""), ("responses", "\"input\": \"x\""), ("embeddings", "\"input\": \"x\"")];
        foreach (var (path, fields) in requests)
        {
            using var response = await router.PostAsync($"/v1/{path}", $$"""{ "model": "{{Name}}", {{fields}} }""");
            Assert.Equal(Name, (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("model").GetString());
        }
        await RouterHost.ErrorAsync(await router.Client.GetAsync("/v1/models/acme/other"), 404);
    }

    [Fact]
    public async Task The_name_comes_from_the_catalogue()
    {
        using var folder = new TemporaryFolder();
        var catalogue = folder.Write("experts.json", JsonSerializer.Serialize(new { experts = new[] { new { name = Name, path = Checkout.Model("unix") } } }));
        await using var worker = await WorkerHost.StartAsync(new InstantLoader());
        await using var host = await DirectoryHost.StartAsync(worker, catalogue);
        await host.HasPeersAsync("acme-heron-4b-q8_0");
        Assert.Equal(host.Family.Peers[0].Id, host.Directory.Named(Name)?.Expert?.Id);
    }
}
