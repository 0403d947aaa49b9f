using Mesh.EndToEnd.Tests.Hosts;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Pairing;

/// <summary>A desktop and a phone on a network of their own. Under a wildcard, one socket serves both the phone and localhost.</summary>
[Trait("Suite", "Full")]
public sealed class PhoneWalk : IDisposable
{
    private const string Desk = "192.0.2.1", Local = "http://localhost:9000";
    private const string Question = """{"model":"mesh","temperature":0,"messages":[{"role":"user","content":"What is 17 + 25?"}]}""";

    private readonly TemporaryFolder _data = new(), _files = new();

    public void Dispose()
    {
        _data.Dispose();
        _files.Dispose();
    }

    [SkippableFact]
    public async Task A_phone_needs_the_links_key_and_keeps_it_after_a_restart_with_a_certificate()
    {
        Skip.If(HomeNetwork.Missing is not null, HomeNetwork.Missing);
        await using var bridge = new Bridge();
        var (desk, phone) = (await bridge.AddAsync("home", Desk), await bridge.AddAsync("phone", "192.0.2.2"));
        var model = Path.Combine(Checkout.Root, "models", "arithmetic.gguf");
        string[] mesh = [.. desk, .. Running.Tool], serve = [.. mesh, "serve", model, "--port", "9000", "--host"];
        TestCertificate.Write(Path.Combine(_files.Path, "desk"));
        var (certificate, secure) = (Path.Combine(_files.Path, "desk.crt"), $"https://{TestCertificate.Name}:9000");

        await using var plain = new Running([.. serve, "0.0.0.0"], _data.Path);
        var key = await plain.SaysAsync($@"http://{Desk}:9000/#key=(\S+).*not encrypted");
        await CheckAsync($"http://{Desk}:9000");
        await Running.ToEndAsync([.. mesh, "down"], _data.Path);
        await plain.EndsAsync(0);

        await using var local = new Running(serve[..^1], _data.Path);
        await local.SaysAsync($"Phones cannot reach this mesh.*mesh serve --host {Desk} --port 9000");
        await Running.ToEndAsync([.. mesh, "down"], _data.Path);
        await local.EndsAsync(0);

        await using var service = new Running(["env", "MESH_SERVICE=1", .. serve, "0.0.0.0", "--cert", certificate, "--verbose"], _data.Path);
        await service.SaysAsync($"{secure} .*phone-link");
        await CheckAsync(secure);
        await Running.ToEndAsync([.. mesh, "api-keys", "revoke", "phone"], _data.Path);
        await Eventually.AnswersAsync(
            async () => (await CurlAsync(phone, $"{secure}/v1/models", "--oauth2-bearer", key)).Contains("invalid_api_key"),
            "it is revoked", Running.Limit);
        await Running.ToEndAsync([.. mesh, "down"], _data.Path);
        Assert.DoesNotContain(key, await service.EndsAsync(0));

        async Task CheckAsync(string address)
        {
            Assert.Matches("content\":\"[^\"]*42",
                await CurlAsync(phone, $"{address}/v1/chat/completions", "--oauth2-bearer", key, "-d", Question));
            Assert.Contains("provide an API key", await CurlAsync(phone, $"{address}/v1/models", "-H", "Host: localhost"));
            Assert.Contains("not_on_network", await CurlAsync(phone, $"{address}/chorus/node", "--oauth2-bearer", key));
            await CurlAsync(desk, $"{Local}/mesh/observations", "--fail");
            await Running.ToEndAsync([.. mesh, "status"], _data.Path);
        }

        Task<string> CurlAsync(string[] host, params string[] words) => Running.ToEndAsync(
            [.. host, "curl", "-sS", "--noproxy", "*", "--cacert", certificate, "--resolve", $"{TestCertificate.Name}:9000:{Desk}", .. words],
            _files.Path);
    }
}
