using System.Net.Sockets;
using Mesh.Testing;
using Mesh.Testing.Npm;
using Mesh.Testing.Sidecars;

namespace AppHost.Tests.Containers;

/// <summary>
/// The hook of azure.yaml, started as azd starts it. A script stands in for azd. The registry is real, behind a proxy that signs in as Azure's does.
/// </summary>
[Collection(nameof(Podman)), Trait("Suite", "Full")]
public sealed class AzdHookTests(Podman podman)
{
    private const string SignIn = "token-of-azd", Password = "password-of-the-registry";

    [SkippableFact]
    public async Task It_pushes_the_images_and_only_then_names_their_tag()
    {
        Skip.If(Podman.Missing is not null, Podman.Missing);
        Skip.IfNot(Podman.IsThere("haproxy"), "haproxy is not installed.");
        using var folder = new TemporaryFolder();
        var ports = Ports.Free(2);
        await using var registry = StartRegistry(folder, ports[0]);
        await using var proxy = StartProxy(folder, ports[1], ports[0]);
        foreach (var port in ports)
            await Eventually.HoldsAsync(() => IsOpenAsync(port), "the registry listens", notYet: fault => fault is SocketException);
        await podman.RunAsync("podman", "push", "--tls-verify=false", "localhost/mesh-base", $"localhost:{ports[0]}/mesh-base:latest");
        var told = Path.Combine(folder.Path, "told");

        var (code, output) = await RunAsync(folder, ports, "expired");
        Assert.True(code == 1 && output.Contains("refused the sign-in with 401"), output);
        Assert.False(File.Exists(told));

        (code, output) = await RunAsync(folder, ports, SignIn);
        Assert.True(code == 0, output);
        Assert.All([SignIn, Password], secret => Assert.DoesNotContain(secret, output));
        var words = (await File.ReadAllTextAsync(told)).Trim().Split(' ');
        Assert.Equal(["env", "set", "MESH_IMAGE_TAG", words[3], "--environment", "lab"], words);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://127.0.0.1:{ports[0]}") };
        foreach (var image in new[] { "mesh-router", "mesh-worker", "mesh-governance", "mesh-selfprompt" })
            Assert.Equal(words[3], $"{(await http.ReadAsync($"/v2/{image}/tags/list")).All("tags").Single()}");
    }

    private async Task<(int Code, string Output)> RunAsync(TemporaryFolder folder, int[] ports, string signIn)
    {
        await podman.RunAsync("chmod", "+x", folder.Write("azd", $$"""
            #!/bin/sh
            if [ "$*" = 'auth token --output json' ]; then echo '{"token": "{{signIn}}"}'; else echo "$*" >> {{folder.Path}}/told; fi
            """));
        var platform = Path.Combine(Bicep.Folder, "platform");
        return await Programs.RunAsync(TimeSpan.FromMinutes(15), "dotnet", ["run", Path.Combine(platform, "push-images.cs")], platform,
            ("PATH", $"{folder.Path}:{Environment.GetEnvironmentVariable("PATH")}"), ("SSL_CERT_FILE", Path.Combine(folder.Path, "trusted.pem")),
            ("AZURE_ENV_NAME", "lab"), ("MESH_REGISTRY", $"127.0.0.1:{ports[1]}"), ("MESH_GPU", "none"),
            ("ContainerBaseImage", $"localhost:{ports[0]}/mesh-base:latest"), ("MSBUILDDISABLENODEREUSE", "1"),
            // What the fixture has built need not be built again.
            ("DOTNET_CLI_DISABLE_PUBLISH_AND_PACK_RELEASE", $"{new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name == "Debug"}"));
    }

    private static ChildProcess StartRegistry(TemporaryFolder folder, int port) => new("docker-registry", ["serve", folder.Write("registry.yml", $$"""
        version: 0.1
        storage: { filesystem: { rootdirectory: {{folder.Path}}/images } }
        http: { addr: "127.0.0.1:{{port}}", relativeurls: true }
        """)], folder.Path, [], comesBack: false);

    private static ChildProcess StartProxy(TemporaryFolder folder, int port, int registry)
    {
        var (certificate, key) = TestCertificate.For("127.0.0.1");
        // A restore may need what this machine trusts.
        var trusted = Environment.GetEnvironmentVariable("SSL_CERT_FILE") is { } file && File.Exists(file) ? File.ReadAllText(file) : "";
        folder.Write("trusted.pem", $"{certificate}\n{trusted}");
        return new("haproxy", ["-db", "-f", folder.Write("haproxy.cfg", $$"""
            global
             maxconn 100
            userlist pushers
             user {{Guid.Empty}} insecure-password {{Password}}
            listen registry
             mode http
             option http-buffer-request
             bind 127.0.0.1:{{port}} ssl crt {{folder.Write("proxy.pem", $"{certificate}\n{key}\n")}}
             acl exchange path /oauth2/exchange
             acl known req.body_param(access_token) -m str {{SignIn}}
             http-request return content-type application/json string '{"refresh_token": "{{Password}}"}' if exchange known
             http-request auth unless { http_auth(pushers) }
             server only 127.0.0.1:{{registry}}

            """)], folder.Path, [], comesBack: false);
    }

    private static async Task<bool> IsOpenAsync(int port)
    {
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", port);
        return true;
    }
}
