using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http.OpenApi;

namespace Router.Api.Features.Audits;

public sealed record AuditList(IReadOnlyList<AuditView> Data);

/// <summary><c>GET /mesh/audits</c>.</summary>
internal static class AuditEndpoint
{
    public static void MapAudits(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/audits", List).Describe<AuditList>("Experts", "Lists the audit results of each audited replica.");

    private static JsonHttpResult<AuditList> List(AuditStore store) =>
        TypedResults.Json(new AuditList([.. store.Experts.Select(e => AuditView.Of(ExpertId.Parse(e.Key), e.Value, store))]), AuditListJson.Default.AuditList);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(AuditList))]
internal sealed partial class AuditListJson : JsonSerializerContext;
