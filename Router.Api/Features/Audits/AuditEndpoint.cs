using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http.OpenApi;

namespace Router.Api.Features.Audits;

/// <param name="Expert">The name of the replica.</param>
/// <param name="Verdict"><c>honest</c>, <c>undecided</c> or <c>breach</c>.</param>
/// <param name="Sessions">Audited ones.</param>
/// <param name="Passed">Audits passed since it was last found wrong.</param>
/// <param name="Positions">Answers that were compared with an equal model's.</param>
/// <param name="Share">Of its sessions that are audited now.</param>
public sealed record AuditView(string Expert, string Verdict, int Sessions, int Passed, long Positions, double Share)
{
    internal static AuditView Of(ExpertId expert, ExpertAudits audits, AuditBook book) =>
        new(expert.Value, audits.Test.Verdict.ToString().ToLowerInvariant(), audits.Sessions, audits.Passed, audits.Test.Distributions.Positions, book.ShareOf(expert));
}

public sealed record AuditList(IReadOnlyList<AuditView> Data);

/// <summary><c>GET /mesh/audits</c>.</summary>
internal static class AuditEndpoint
{
    public static void MapAudits(this IEndpointRouteBuilder app) =>
        app.MapGet("/mesh/audits", List).Describe<AuditList>("Experts", "Lists the audit results of each audited replica.");

    private static JsonHttpResult<AuditList> List(AuditBook book) =>
        TypedResults.Json(new AuditList([.. book.Experts.Select(e => AuditView.Of(ExpertId.Parse(e.Key), e.Value, book))]), AuditListJson.Default.AuditList);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(AuditList))]
internal sealed partial class AuditListJson : JsonSerializerContext;
