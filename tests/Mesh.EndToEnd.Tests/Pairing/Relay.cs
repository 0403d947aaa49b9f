using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Mesh.Contracts;
using Mesh.Governance.Http.Certificates;
using Mesh.Ledger.Signing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Mesh.EndToEnd.Tests.Pairing;

/// <summary>Stands between a machine and its mesh. It ends TLS with an authority of its own under the mesh's name, and passes each knock on unchanged.</summary>
internal static class Relay
{
    public static async Task<WebApplication> StartAsync(HttpClient gateway, string folder)
    {
        using var authority = MeshAuthority.Open(Path.Combine(folder, "relay.pem"), "dev", TimeProvider.System);
        using var node = SigningKey.Create("worker-1");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issued = X509CertificateLoader.LoadCertificate(authority.Issue(CertifiedName.Of("dev", node.Verifier, isMachine: false), key.ExportSubjectPublicKeyInfo()));
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(issued.CopyWithPrivateKey(key))));
        var app = builder.Build();
        app.MapPost("/knocks", async (HttpRequest request) =>
        {
            using var answer = await gateway.PostAsync("/knocks", new StreamContent(request.Body));
            request.HttpContext.Response.Headers[MeshProtocol.Header] = MeshProtocol.Text;
            return Results.Text(await answer.Content.ReadAsStringAsync(), "application/json", statusCode: (int)answer.StatusCode);
        });
        await app.StartAsync();
        return app;
    }
}
