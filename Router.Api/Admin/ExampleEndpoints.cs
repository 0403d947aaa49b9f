using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Features.Status;
using Mesh.Pools.Experts;
using Microsoft.AspNetCore.Http.HttpResults;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Admin;

/// <summary><c>/mesh/experts/{id}/examples</c>. The name of a replica means its expert.</summary>
internal static class ExampleEndpoints
{
    /// <summary>Above the real limit, so that the rule itself refuses a list that is a little too long.</summary>
    private const int MaxRead = 1000;

    public static void MapExamples(this RouteGroupBuilder experts, string tag)
    {
        const string Route = "{id}/examples";
        experts.MapGet(Route, (string id, ExpertDirectory directory) => Show(ExpertOf(id, directory), directory))
            .Produces<ExamplesView>().Describe(tag, "Shows an expert's example questions.", StatusCodes.Status404NotFound).ForAdmins();
        experts.MapPut(Route, SetAsync).Accepts<SetExamplesRequest>("application/json").Produces<ExamplesView>()
            .Describe(tag, "Replaces or clears an expert's example questions. Its model is not reloaded.", StatusCodes.Status403Forbidden, StatusCodes.Status404NotFound)
            .ForAdmins().RegistersExperts(context => Command(ExpertId.TryParse(context.Request.RouteValues["id"] as string ?? "", out var id) ? id.Value : "<name>"));
    }

    /// <returns>Null: the body has none.</returns>
    public static ExampleQuestions? Read(in JsonFields body) => body.Array("examples", MaxRead) is not { } given ? null
        : ExampleQuestions.TryCreate([.. given.EnumerateArray().Select((question, i) => JsonFields.TextOf(question, $"examples[{i}]"))], out var examples, out var fault) ? examples
        : throw ApiErrors.Invalid("examples", $"'examples' {fault}");

    private static async Task<JsonHttpResult<ExamplesView>> SetAsync(string id, HttpRequest request, ExpertDirectory experts, CancellationToken cancellationToken)
    {
        ExampleQuestions examples;
        using (var document = await RequestBody.ReadAsync(request, cancellationToken))
            examples = Read(new(document.RootElement)) ?? throw ApiErrors.Missing("examples");
        var expert = ExpertOf(id, experts);
        if (experts.HasVotedExamples(expert))
            throw HttpErrors.ProposalRequired(Command(expert.Value));
        return await ExpertEndpoints.ReachAsync(() => experts.SetExamplesAsync(expert, examples, cancellationToken)) ? Show(expert, experts) : throw ExpertEndpoints.Unknown(id);
    }

    private static JsonHttpResult<ExamplesView> Show(ExpertId expert, ExpertDirectory experts) =>
        TypedResults.Json(new ExamplesView(expert.Value, experts.ExamplesOf(expert)), MeshJson.Default.ExamplesView);

    private static ExpertId ExpertOf(string name, ExpertDirectory experts) => ExpertEndpoints.IdOf(name, experts) switch
    {
        null => throw ExpertEndpoints.Unknown(name),
        { } id when experts.IsServer(id) =>
            experts.ExpertOf(experts.OnlyModelOf(id) ?? throw ApiErrors.Invalid("id", $"'{id}' is a server. Name one of its models; GET /mesh/experts lists them.")),
        { } id => experts.ExpertOf(id),
    };

    private static string Command(string expert) => $"mesh propose examples {expert} --examples <file>";
}
