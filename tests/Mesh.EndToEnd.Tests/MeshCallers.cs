using System.Net;
using System.Net.NetworkInformation;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.EndToEnd.Tests;

/// <summary>Whom the processes of a mesh answer.</summary>
public abstract class MeshCallers<TFixture>(TFixture mesh) : MeshTests<TFixture>(mesh) where TFixture : MeshFixture
{
    private static readonly string[] OfSidecars = ["/dapr/config", "/dapr/subscribe"], OfOthers =
        ["/v1.0/metadata", "/v1.0/state/statestore/x", "/v1.0/invoke/governance/method/governance/status", "/governance/status", "/selfprompt/status"];
    private static readonly HttpStatusCode[] Refusals = [HttpStatusCode.Forbidden, HttpStatusCode.Unauthorized];

    /// <summary>Anything on this machine may try its ports, and so may a page that somebody opens.</summary>
    [SkippableFact]
    public async Task Sidecars_and_services_answer_each_other_alone()
    {
        var asked = 0;
        foreach (var (resource, endpoint) in Ports().ToArray())
        {
            using var stranger = Fixture.App.CreateHttpClient(resource, endpoint);
            var isRouter = resource == "router";
            foreach (var path in isRouter ? OfSidecars : [.. OfSidecars, .. OfOthers])
            {
                Assert.Equal((resource, endpoint, path, HttpStatusCode.Unauthorized), (resource, endpoint, path, await StatusAsync(stranger, path)));
                asked++;
            }
            foreach (var (header, value) in new[] { ("Host", "Fixture.example"), ("Origin", "http://page.example") })
                Assert.Contains(await StatusAsync(stranger, isRouter ? "/mesh/status" : "/v1.0/metadata", (header, value)), Refusals);
        }
        Assert.True(asked > 40, $"{asked} requests");
    }

    [SkippableFact]
    public async Task A_sidecars_gRPC_and_a_workers_streams_answer_no_stranger()
    {
        var ports = Endpoints().Where(e => e.Name == "stream" || e.Resource != "router" && !Fixture.ControlPlane.Contains(e.Resource) && (e.Name == "grpc" || e.Name.EndsWith("-grpc", StringComparison.Ordinal))).ToArray();
        Assert.True(ports.Length > 4);
        foreach (var (resource, name) in ports)
        {
            using var stranger = new HttpClient { BaseAddress = Fixture.App.GetEndpoint(resource, name), DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
            // What another test killed a moment ago is on its way up.
            await Eventually.AnswersAsync(async () =>
            {
                using var call = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } };
                using var answer = await stranger.PostAsync(name == "stream" ? "/experts/lexicon/stream" : "/dapr.proto.runtime.v1.Dapr/GetMetadata", call);
                _ = await answer.Content.ReadAsByteArrayAsync();
                var status = answer.Headers.Concat(answer.TrailingHeaders).FirstOrDefault(h => h.Key == "grpc-status").Value?.First();
                Assert.True(Refusals.Contains(answer.StatusCode) || status is "16", $"{resource} {name}: {answer.StatusCode}, {status}");
                return true;
            }, $"{resource} {name} answers", TimeSpan.FromMinutes(2));
        }
    }

    /// <summary>But for the health of placement and scheduler, which listen everywhere whatever they are told.</summary>
    [SkippableFact]
    public void Nothing_listens_beyond_this_machine()
    {
        var ports = Endpoints().Where(e => e.Name != "healthz").Select(e => Fixture.App.GetEndpoint(e.Resource, e.Name).Port).ToHashSet();
        Assert.DoesNotContain(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), l => ports.Contains(l.Port) && !IPAddress.IsLoopback(l.Address));
    }

    /// <summary>What listens for HTTP/1.1.</summary>
    private IEnumerable<(string Resource, string Endpoint)> Ports() => Endpoints().Where(e => e.Name == "http" || e.Name.EndsWith("-http", StringComparison.Ordinal));

    protected IEnumerable<(string Resource, string Name)> Endpoints() =>
        from resource in Fixture.App.Services.GetRequiredService<DistributedApplicationModel>().Resources.OfType<IResourceWithEndpoints>()
        where resource is ProjectResource || resource.Name.Contains("dapr")
        from endpoint in resource.GetEndpoints()
        select (resource.Name, endpoint.EndpointName);

    /// <summary>What another test killed a moment ago is on its way up.</summary>
    private static async Task<HttpStatusCode> StatusAsync(HttpClient client, string path, params (string Name, string Value)[] headers)
    {
        var status = default(HttpStatusCode);
        await Eventually.AnswersAsync(async () =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path);
            foreach (var (name, value) in headers)
                request.Headers.Add(name, value);
            using var response = await client.SendAsync(request);
            status = response.StatusCode;
            return true;
        }, $"{client.BaseAddress} answers", TimeSpan.FromMinutes(2));
        return status;
    }
}

[Collection(nameof(EmbeddedMesh))]
public sealed class CallersOnTheEmbeddedSidecar(EmbeddedMesh mesh) : MeshCallers<EmbeddedMesh>(mesh);

[Collection(nameof(DaprdMesh)), Trait("Suite", "CI")]
public sealed class CallersOnRealDapr(DaprdMesh mesh) : MeshCallers<DaprdMesh>(mesh)
{
    [SkippableFact]
    public async Task Between_themselves_Daprs_processes_answer_nobody_without_a_certificate()
    {
        var ports = Endpoints().Where(e => e.Name is "internal" or "raft" || Fixture.ControlPlane.Contains(e.Resource) && e.Name == "grpc").ToArray();
        Assert.True(ports.Length > 5);
        foreach (var (resource, name) in ports)
        {
            var address = Fixture.App.GetEndpoint(resource, name).Authority;
            Assert.False(await AnswersAsync($"http://{address}"), $"{resource} {name} answers without TLS.");
            // One that is just being started refuses everybody: it must have shown its own certificate.
            await Eventually.AnswersAsync(async () =>
            {
                var isThere = false;
                Assert.False(await AnswersAsync($"https://{address}", () => isThere = true), $"{resource} {name} answers a stranger.");
                return isThere;
            }, $"{resource} {name} speaks TLS", TimeSpan.FromMinutes(2));
        }
    }

    private static async Task<bool> AnswersAsync(string address, Action? onCertificate = null)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) =>
        {
            onCertificate?.Invoke();
            return true;
        };
        using var stranger = new HttpClient(handler) { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };
        using var call = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } };
        try
        {
            using var answer = await stranger.PostAsync($"{address}/dapr.proto.internals.v1.ServiceInvocation/CallActor", call);
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
