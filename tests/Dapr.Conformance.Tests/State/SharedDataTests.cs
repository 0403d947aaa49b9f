using Dapr.Actors;
using Dapr.Actors.Client;
using Dapr.Client;
using Dapr.Conformance.Tests.Apps;
using Dapr.Conformance.Tests.Hosting;
using Dapr.Conformance.Tests.Workflows.Hosting;
using Mesh.Testing;

namespace Dapr.Conformance.Tests.State;

/// <summary>One database that the embedded sidecar and daprd open in turn: each goes on with what the other wrote.</summary>
public sealed class SharedDataTests
{
    private const string Store = "statestore", Other = "4f4d1f5e-0000-4000-8000-000000000000";
    private static readonly byte[] Binary = [0, 255, 1, 128];
    private static readonly Dictionary<string, string> Hour = new() { ["ttlInSeconds"] = "3600" };

    [SkippableFact]
    public async Task Either_sidecar_goes_on_with_what_the_other_wrote()
    {
        Skip.If(Kind.Daprd.Missing is not null, Kind.Daprd.Missing);
        using var folder = new TempFolder();
        var spec = new SidecarSpec(new AppSpec("keeper", Ports.Free(1)[0])) { Database = folder["state.db"] };
        await using var app = await TestApp.StartAsync(spec.Apps[0], withActors: true);
        await using var embedded = Kind.Embedded.Create(spec);
        await using var daprd = Kind.Daprd.Create(spec);
        foreach (var (round, sidecar) in new[] { embedded, daprd, embedded, daprd }.Index())
        {
            await sidecar.StartAsync();
            using var http = new RawClient(sidecar.Http(0));
            using var client = new DaprClientBuilder().UseHttpEndpoint(sidecar.Http(0)).UseGrpcEndpoint(sidecar.Grpc(0)).Build();
            if (round > 0)
                await GoOnAsync(http, client, round - 1);
            await WriteAsync(http, client, round);
            await Eventually.AnswersAsync(async () => (await http.PostAsync("/v1.0/actors/Probe/first/method/Get")).Status == 200, "actors answer");
            var actor = new ActorProxyFactory(new ActorProxyOptions { HttpEndpoint = sidecar.Http(0) }).CreateActorProxy<IProbe>(new ActorId("counter"), "Probe");
            Assert.Equal(round + 1, await actor.Add(1));
            await sidecar.KillAsync();
        }
    }

    private static async Task WriteAsync(RawClient http, DaprClient client, int round)
    {
        Assert.Equal(204, (await http.PostAsync($"/v1.0/state/{Store}", $$"""[{"key":"json-{{round}}","value":{"x":[1,null,"ü"]} }]""")).Status);
        await client.SaveStateAsync(Store, $"text-{round}", "ü\n");
        await client.SaveByteStateAsync(Store, $"bytes-{round}", Binary);
        await client.SaveByteStateAsync(Store, $"empty-{round}", ReadOnlyMemory<byte>.Empty);
        await client.SaveStateAsync(Store, $"ends-{round}", 1, metadata: Hour);
        await client.SaveStateAsync(Store, $"gone-{round}", 1);
        await client.DeleteStateAsync(Store, $"gone-{round}");
    }

    private static async Task GoOnAsync(RawClient http, DaprClient client, int before)
    {
        Assert.Equal("""{"x":[1,null,"ü"]}""", (await http.GetAsync($"/v1.0/state/{Store}/json-{before}")).Body);
        Assert.Equal("ü\n", await client.GetStateAsync<string>(Store, $"text-{before}"));
        Assert.Equal(Binary, (await client.GetByteStateAsync(Store, $"bytes-{before}")).ToArray());
        Assert.Equal(0, (await client.GetByteStateAsync(Store, $"empty-{before}")).Length);
        var ends = DateTimeOffset.Parse((await http.GetAsync($"/v1.0/state/{Store}/ends-{before}")).Headers["metadata.ttlExpireTime"], System.Globalization.CultureInfo.InvariantCulture);
        Assert.InRange(ends, DateTimeOffset.UtcNow.AddMinutes(50), DateTimeOffset.UtcNow.AddMinutes(61));
        Assert.Equal(204, (await http.GetAsync($"/v1.0/state/{Store}/gone-{before}")).Status);

        var (_, etag) = await client.GetStateAndETagAsync<string>(Store, $"text-{before}");
        Assert.False(await client.TrySaveStateAsync(Store, $"text-{before}", "no", Other));
        await client.ExecuteStateTransactionAsync(Store, [new($"text-{before}", "2"u8.ToArray(), StateOperationType.Upsert, etag), new($"bytes-{before}", null, StateOperationType.Delete)]);
        Assert.Equal(2, await client.GetStateAsync<int>(Store, $"text-{before}"));
        Assert.Equal(204, (await http.GetAsync($"/v1.0/state/{Store}/bytes-{before}")).Status);
    }
}
