using System.Text.Json.Nodes;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <summary>Another mesh. It refuses by itself what it cannot obey.</summary>
internal sealed class MeshProgram(ServerHttp http) : OpenAIProgram(http, OptionTable.Mesh, "mesh", "another mesh")
{
    public override Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken) =>
        CountAtAsync("v1/tokenize", "count", request, cancellationToken);

    public override Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        Refuse.ContinuingIf(request is { Continues: true, Messages: [.., { Reasoning.Length: > 0 } or { Calls.Count: > 0 }] }, "an answer that has reasoning or calls");
        var body = BodyOf(request, model.Listed, request.Schema is null ? null : ClientJson.Parse(request.Schema, Refusals.Schema));
        AddTemplateFields(body, request);
        AddCacheSalt(body, request);
        if (request.Grammar is not null)
            body["grammar"] = request.Grammar;
        if (request.ReasoningBudget is { } budget)
            body[Refusals.Budget] = budget;
        if (request.Prediction is { } prediction)
            body["prediction"] = new JsonObject { ["type"] = "content", ["content"] = prediction };
        if (request.KeepAlive is { } time)
            body["keep_alive"] = time < TimeSpan.Zero ? -1 : time.TotalSeconds;
        return Http.OpenAsync(PathOf(request), body, new ChunkParser(request) { IsSalted = true }, cancellationToken);
    }
}
