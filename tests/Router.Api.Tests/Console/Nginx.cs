using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Router.Api.Tests.Console;

/// <summary>A real nginx on a free loopback port that ends TLS.</summary>
internal sealed class Nginx : IAsyncDisposable
{
    private const string Program = "/usr/sbin/nginx";

    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-nginx-").FullName;
    private readonly int _port = Ports.Free(1)[0];
    private readonly ChildProcess _process;

    private Nginx(string locations)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        File.WriteAllLines(Path.Combine(_folder, "tls.pem"), [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        File.WriteAllText(Path.Combine(_folder, "nginx.conf"), $$"""
            daemon off; master_process off; pid nginx.pid;
            events {}
            http {
                access_log off;
                client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
                server {
                    listen 127.0.0.1:{{_port}} ssl; ssl_certificate tls.pem; ssl_certificate_key tls.pem;
                    location / { return 404; }
                    {{locations}}
                }
            }
            """);
        _process = new(Program, ["-p", _folder, "-c", "nginx.conf", "-e", "stderr"], _folder, [], comesBack: false);
    }

    public Uri Address => new($"https://127.0.0.1:{_port}");

    public static Nginx Start(string locations)
    {
        Skip.IfNot(File.Exists(Program), "There is no nginx (Debian's package nginx).");
        return new(locations);
    }

    public async Task ListeningAsync()
    {
        await Eventually.HoldsAsync(async () =>
        {
            Assert.True(_process.ExitCode is null, string.Join('\n', _process.Lines));
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, _port);
            return true;
        }, "nginx listens", notYet: fault => fault is SocketException);
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
