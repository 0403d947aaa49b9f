using System.Net;
using Mesh.Contracts;
using Mesh.Governance.Http.Client;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Mesh.Governance.Http.Tests.Chorus;

public sealed class ProtocolTests : IDisposable
{
    private readonly TemporaryFolder _data = new();

    [Theory, InlineData(null, "Upgrade the node that calls from 127.0.0.1:"), InlineData(MeshProtocol.Number + 1, "Upgrade the node 'router-1':")]
    public async Task A_node_takes_no_head_from_one_of_another_protocol(int? number, string sentence)
    {
        await using var host = await NodeHost.StartGovernedAsync(_data, new TestMesh().Append());
        using var news = new StringContent("""{"head":null,"halts":[],"resumes":[],"configuration":1}""");
        if (number is not null)
            news.Headers.Add(MeshProtocol.Header, $"{number}");

        using var response = await host.Plain.PostAsync(new Uri(host.Url, "chorus/head"), news, NodeHost.Soon);

        Assert.Equal((HttpStatusCode.Conflict, MeshProtocol.Number), (response.StatusCode, MeshProtocol.Of(response)));
        Assert.Contains(sentence, System.Text.Json.JsonElement.Parse(await response.Content.ReadAsStringAsync()).GetProperty("detail").GetString());
    }

    [Fact]
    public async Task Anybody_reads_a_status_without_a_number()
    {
        await using var host = await NodeHost.StartGovernedAsync(_data, new TestMesh().Append());
        using var response = await host.Plain.GetAsync(new Uri(host.Url, "chorus/node"), NodeHost.Soon);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_node_without_a_number_is_refused_but_gets_halts()
    {
        string? halt = null;
        await using var host = await NodeHost.StartAsync(_data, map: app =>
        {
            app.MapGet("/other/chorus/node", () => "{}");
            app.MapPost("/other/chorus/halt", (HttpRequest request) => Results.Problem(
                halt = $"number: {request.Headers[MeshProtocol.Header]}", statusCode: 403, extensions: [new("code", "seen")]));
        });
        var other = new Uri(host.Url, "other");

        var refusal = await Assert.ThrowsAsync<NodeRefusedException>(() => host.Client.StatusAsync(other, NodeHost.Soon));
        var answer = await Assert.ThrowsAsync<NodeRefusedException>(() => host.Client.HaltAsync(other, "note", NodeHost.Soon));

        Assert.StartsWith($"Upgrade the node at {other}:", refusal.Message);
        Assert.Equal(("seen", "number: "), (answer.Code, halt));
    }

    public void Dispose() => _data.Dispose();
}
