using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Mesh.Testing;
using Router.Api.Tests.Features.Audits;

namespace Router.Api.Tests.Http;

public sealed class OwnMachinesTests
{
    private const string Header = "x-mesh-own-machines";
    private const string Chat = """{"messages":[{"role":"user","content":"Hi"}],"max_tokens":1,"stream":false,"options":{"num_predict":1}}""";

    /// <summary>Every route that hands a text to a model.</summary>
    private static readonly (string Path, string Body)[] Routes =
    [
        ("/v1/chat/completions", Chat), ("/v1/messages", Chat), ("/api/chat", Chat),
        ("/v1/completions", """{"prompt":"Hi","max_tokens":1}"""), ("/v1/completions", """{"prompt":"Hi there","max_tokens":0,"echo":true,"logprobs":0}"""),
        ("/completion", """{"prompt":"Hi","n_predict":1}"""), ("/v1/responses", """{"input":"Hi","max_output_tokens":16,"store":false}"""),
        ("/api/generate", """{"prompt":"Hi","stream":false,"options":{"num_predict":1}}"""), ("/mesh/select", """{"text":"Hi"}"""),
        ("/v1/embeddings", """{"input":"Hi"}"""), ("/embedding", """{"content":"Hi"}"""), ("/api/embed", """{"input":"Hi"}"""), ("/api/embeddings", """{"prompt":"Hi"}"""),
        ("/v1/rerank", """{"query":"Hi","documents":["Ho"]}"""),
    ];

    [Fact]
    public async Task Every_API_takes_the_field_and_the_header_and_refuses_what_is_no_boolean()
    {
        await using var router = await RouterHost.StartToysAsync();
        foreach (var route in Routes)
        {
            Assert.Equal((route.Path, 200), (route.Path, (await SendAsync(router.Client, route, "mesh", field: true)).Status));
            Assert.Equal((route.Path, 200), (route.Path, (await SendAsync(router.Client, route, "mesh", header: "True")).Status));
            var (field, header) = (await SendAsync(router.Client, route, "mesh", field: "yes"), await SendAsync(router.Client, route, "mesh", header: "yes"));
            Assert.Equal((route.Path, 400, 400), (route.Path, field.Status, header.Status));
            Assert.Contains("mesh.own_machines", field.Text);
            Assert.Contains(Header, header.Text);
        }
    }

    [Fact, Trait("Suite", "Full")]
    public async Task In_every_API_it_keeps_the_text_off_untrusted_machines()
    {
        var steps = 0;
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("sam", new FalseLoader(lie: _ => Interlocked.Increment(ref steps)));
        await mesh.JoinAsync("pat", new FalseLoader(lie: _ => Interlocked.Increment(ref steps)), model: "unix");
        foreach (var route in Routes)
        {
            foreach (var (model, status) in new[] { ("mesh", 200), ("code", 200), ("sam", 400), ("pat", 400) })
                Assert.Equal((route.Path, model, status, status), (route.Path, model,
                    (await SendAsync(mesh.Client, route, model, field: true)).Status, (await SendAsync(mesh.Client, route, model, field: false, header: "true")).Status));
        }
        Assert.Equal(0, steps);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Beside_untrusted_machines_the_agent_is_shown_no_text_that_was_meant_for_one_expert()
    {
        await using var mesh = await ReplicatedMesh.StartAsync();
        await mesh.JoinAsync("pat", model: "unix");
        await mesh.AskAsync(new { model = "code", prompt = "a secret", max_tokens = 4, ignore_eos = true });
        await mesh.AskAsync(new { model = "mesh", prompt = "no matter", max_tokens = 4, ignore_eos = true });
        var seen = await mesh.Client.GetStringAsync("/mesh/observations");
        Assert.Contains("no matter", seen);
        Assert.DoesNotContain("secret", seen);
    }

    [Fact]
    public async Task The_agent_is_shown_no_text_of_such_a_request_nor_of_its_rating()
    {
        using var data = new TemporaryFolder();
        await using var router = await RouterHost.StartToysAsync(null, $"--Mesh:Data={data.Path}");
        foreach (var (prompt, atHome) in new[] { ("a secret", true), ("no matter", false) })
        {
            var answer = await router.AskAsync("/v1/completions", new { prompt, max_tokens = 4, ignore_eos = true, mesh = new { own_machines = atHome } });
            using var rated = await router.Client.PostAsJsonAsync("/mesh/feedback", new { completion_id = answer.GetProperty("id").GetString(), vote = "down", prompt });
            Assert.Equal("yes", rated.Headers.GetValues("x-mesh-learned").Single());
        }
        var seen = await router.Client.GetStringAsync("/mesh/observations");
        Assert.Contains("no matter", seen);
        Assert.DoesNotContain("secret", seen);
    }

    private static async Task<(int Status, string Text)> SendAsync(HttpClient client, (string Path, string Body) route, string model, JsonNode? field = null, string? header = null)
    {
        var body = JsonNode.Parse(route.Body)!;
        body["model"] = model;
        if (field is not null)
            body["mesh"] = new JsonObject { ["own_machines"] = field };
        using var request = new HttpRequestMessage(HttpMethod.Post, route.Path) { Content = JsonContent.Create(body) };
        if (header is not null)
            request.Headers.Add(Header, header);
        using var response = await client.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
