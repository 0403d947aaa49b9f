using System.Security.Cryptography.X509Certificates;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Paths;

namespace Mesh.Gateway;

/// <summary>A machine tells an old home that its mesh was restored elsewhere. The proof is its certificate, which has the newer home's number.</summary>
internal sealed partial class ReplacedEndpoint(NodeCertificate certificate, IMeshNode node, IConfiguration configuration, ILogger<ReplacedEndpoint> log)
{
    public async Task<IResult> TakeAsync(HttpContext context)
    {
        var own = await certificate.GetAsync(context.RequestAborted);
        if (node.Configuration is not { } known || !IsFromNewerHome(context.Connection.ClientCertificate, own, known.Mesh))
            return Results.Problem("A machine's certificate from a newer home of this mesh is required.", statusCode: StatusCodes.Status403Forbidden);
        if (GovernanceOptions.DataFolder(configuration) is var data && !ReplacedHome.IsMarked(data))
        {
            LogReplaced(ReplacedHome.Warning, ReplacedHome.Remedy);
            ReplacedHome.Mark(data);
        }
        return Results.Json(new { });
    }

    /// <summary>An expired certificate proves as much: the new home may have been off for days.</summary>
    internal static bool IsFromNewerHome(X509Certificate2? shown, X509Certificate2 own, string mesh) => shown is not null
        && MeshTrust.Of(own, mesh).Read(shown, shown.NotAfter.ToUniversalTime() - MeshAuthority.Validity / 2) is { IsMachine: true }
        && HomeNumber.Of(shown).Value > HomeNumber.Of(own).Value;

    [LoggerMessage(LogLevel.Warning, "{Warning} {Remedy}")]
    private partial void LogReplaced(string warning, string remedy);
}
