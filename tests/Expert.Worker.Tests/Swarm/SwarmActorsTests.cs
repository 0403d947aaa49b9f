using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Swarm.Remote;

namespace Expert.Worker.Tests.Swarm;

public sealed class SwarmActorsTests
{
    private static readonly string[] Types = [.. Enum.GetValues<UnitKind>().Select(UnitActors.TypeOf)];

    [Fact]
    public async Task A_worker_hosts_the_three_types_with_the_options_of_experts()
    {
        await using var worker = await WorkerApp.StartAsync();
        using var http = new HttpClient { BaseAddress = new(worker.Url) };

        var config = await http.GetFromJsonAsync<JsonElement>("/dapr/config");

        Assert.Empty(Types.Append(ExpertActorContract.ActorType).Except(config.GetProperty("entities").EnumerateArray().Select(type => type.GetString())));
        Assert.False(config.TryGetProperty("entitiesConfig", out var own) && own.GetArrayLength() > 0);
    }

    [Fact]
    public async Task Units_answer_the_sidecar_alone_and_not_on_the_port_of_streams()
    {
        await using var worker = await WorkerApp.StartAsync(null, "--APP_API_TOKEN=secret");
        using var http = new HttpClient { BaseAddress = new(worker.Url) };
        foreach (var path in Types.Select(type => $"/actors/{type}/local-0/method/{UnitActors.Method}"))
        {
            using var withoutToken = await http.PutAsJsonAsync(path, new { });
            Assert.Equal(HttpStatusCode.Unauthorized, withoutToken.StatusCode);

            using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(new Uri(worker.StreamUrl(ExpertId.Parse("unix"))), path))
            {
                Version = HttpVersion.Version20,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
                Headers = { { "dapr-api-token", "secret" } },
            };
            using var onStreamPort = await http.SendAsync(request);
            Assert.Equal(HttpStatusCode.NotFound, onStreamPort.StatusCode);
        }
    }
}
