using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;

namespace Router.Api.Protocols.OpenAI;

/// <summary><c>GET /v1/models</c>: the mixture, and each expert that answers now.</summary>
internal static class ModelEndpoints
{
    public static void MapModels(this IEndpointRouteBuilder app)
    {
        app.MapGet("/v1/models", ListAsync).Describe<ModelList>("OpenAI", "Lists the mixture and each available expert.");
        app.MapGet("/v1/models/{id}", GetAsync).Describe<ModelInfo>("OpenAI", "Returns one model.");
        // Some clients do not escape the slashes of a name such as acme/Heron-4B.
        app.MapGet("/v1/models/{owner}/{name}/{**rest}",
            (HttpContext context, string owner, string name, string? rest, IExpertDirectory experts, ModelDirectory models, RouterClock clock) =>
                GetAsync(context, $"{owner}/{name}/{rest}".TrimEnd('/'), experts, models, clock)).ExcludeFromDescription();
    }

    private static Task ListAsync(HttpContext context, IExpertDirectory experts, ModelDirectory models, RouterClock clock) => context.SendJsonAsync(json =>
    {
        json.WriteStartObject();
        json.WriteString(Names.Object, Names.List);
        json.WriteStartArray(Names.Data);
        WriteModel(json, null, experts, models, clock);
        foreach (var peer in models.Ready)
            WriteModel(json, peer, experts, models, clock);
        json.WriteEndArray();
        json.WriteEndObject();
    });

    private static Task GetAsync(HttpContext context, string id, IExpertDirectory experts, ModelDirectory models, RouterClock clock)
    {
        // The server leaves an escaped slash as it came.
        var expert = experts.Named(id.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase));
        var peer = models.Ready.FirstOrDefault(p => p.Id == expert?.Id);
        if (peer is null && id != ModelDirectory.Mixture)
            throw ApiErrors.ModelNotFound(id.Length <= 64 ? id : id[..64]);
        return context.SendJsonAsync(json => WriteModel(json, peer, experts, models, clock));
    }

    /// <param name="peer">Null for the mixture.</param>
    private static void WriteModel(Utf8JsonWriter json, ExpertPeer? peer, IExpertDirectory experts, ModelDirectory models, RouterClock clock)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, peer is null ? ModelDirectory.Mixture : experts.NameOf(peer.Id));
        json.WriteString(Names.Object, Names.Model);
        json.WriteNumber(Names.Created, clock.StartedUnixSeconds);
        json.WriteString(Names.OwnedBy, Names.Mesh);
        // What other servers and their clients call it; a text that all experts can hold.
        if ((peer?.Card.ContextLength ?? models.Default.Experts.Peers.Where(p => p.Writes).Select(p => (int?)p.Card.ContextLength).Min()) is { } length)
        {
            json.WriteNumber("context_length"u8, length);
            json.WriteNumber("max_model_len"u8, length);
        }
        if (peer?.Card.Description is { Length: > 0 } description)
            json.WriteString("description"u8, description);
        json.WriteEndObject();
    }
}
