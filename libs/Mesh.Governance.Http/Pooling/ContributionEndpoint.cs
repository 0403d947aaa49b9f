using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Chorus;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Governance.Phases;
using Mesh.Learning.Pooling;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.Extensions.DependencyInjection;

namespace Mesh.Governance.Http.Pooling;

/// <summary><c>POST /chorus/contribution</c>: a member's sums, for governance alone and in phase 3 alone.</summary>
internal static class ContributionEndpoint
{
    /// <summary>Whoever finds an old request cannot ask with it.</summary>
    private const long MostAgeSeconds = 300;

    public static async Task<JsonHttpResult<SignedContribution>> AnswerAsync(HttpRequest request, GovernedNode node, TimeProvider clock, IServiceProvider services)
    {
        var note = await Bodies.ReadTextAsync(request, Bodies.MostNoteBytes, clock);
        var configuration = node.Configuration ?? throw Conflict(SignedContribution.NotInPhase, "This node has no genesis yet.");
        var router = node.Fleet?.Name ?? node.Name;
        var asked = Verified(note, router, configuration, clock.GetUtcNow().ToUnixTimeSeconds());
        if (node.IsHalted)
            throw Conflict(ActCode.Halted, "The mesh is halted.");
        if (configuration.Routing.Phase != PhaseTable.Pooling)
            throw Conflict(SignedContribution.NotInPhase, $"Sums are shared only in phase {PhaseTable.Pooling}.");
        var pool = services.GetService<IContributor>()?.Contribute(configuration.Routing.Learning)
            ?? throw Conflict(SignedContribution.NotSharing, "This node does not share its sums.");
        var bytes = PoolFormat.Write(pool);
        var statement = node.Sign(SignedAct.TextOf(new ContributionStatement(configuration.Mesh, router, asked.Round, SignedContribution.HashOf(bytes))))!;
        return TypedResults.Json(new(statement.ToString(), bytes), NodeJson.Default.SignedContribution);
    }

    private static ContributionRequest Verified(string note, string router, MeshConfiguration configuration, long now)
    {
        try
        {
            var signed = SignedAct.Parse<ContributionRequest>(note).Of(configuration);
            if (signed.SignedByNode(signed.Act.Governance, NodeKind.Governance, configuration) is null)
                throw new NodeRefusedException(StatusCodes.Status403Forbidden, ActCode.WrongSignature, "Only this mesh's governance may ask for sums.");
            return signed.Act.Router == router && Math.Abs(now - signed.Act.Created) <= MostAgeSeconds
                ? signed.Act
                : throw Bodies.Invalid($"The request is for another node, or its time is more than {MostAgeSeconds} s off.");
        }
        catch (ActRefusedException refused)
        {
            throw Bodies.Invalid(refused.Message);
        }
    }

    private static NodeRefusedException Conflict(string code, string why) => new(StatusCodes.Status409Conflict, code, why);
}
