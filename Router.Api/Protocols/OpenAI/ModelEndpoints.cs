using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;

namespace Router.Api.Protocols.OpenAI;

/// <summary><c>GET /v1/models</c>: the ensembles, each expert that answers at once or after a load, and their aliases.</summary>
internal static class ModelEndpoints
{
    public static void MapModels(this IEndpointRouteBuilder app)
    {
        app.MapGet("/v1/models", ListAsync).Describe<ModelList>("OpenAI", "Lists the ensembles and each available expert, loaded or not.");
        app.MapGet("/v1/models/{id}", GetAsync).Describe<ModelInfo>("OpenAI", "Returns one model.");
        // Some clients do not escape the slashes of a name such as acme/Heron-4B.
        app.MapGet("/v1/models/{owner}/{name}/{**rest}", (HttpContext context, string owner, string name, string? rest, ModelDirectory models, RouterClock clock) =>
            GetAsync(context, $"{owner}/{name}/{rest}".TrimEnd('/'), models, clock)).ExcludeFromDescription();
    }

    private static Task ListAsync(HttpContext context, ModelDirectory models, RouterClock clock) => context.SendJsonAsync(json =>
    {
        json.WriteStartObject();
        json.WriteString(Names.Object, Names.List);
        json.WriteStartArray(Names.Data);
        foreach (var model in models.List())
            foreach (var name in model.Aliases.Prepend(model.Name).DistinctBy(name => name.Contains(':') ? name : $"{name}:latest"))
                WriteModel(json, name, model, clock);
        json.WriteEndArray();
        json.WriteEndObject();
    });

    private static Task GetAsync(HttpContext context, string id, ModelDirectory models, RouterClock clock)
    {
        // The server leaves an escaped slash as it came.
        var asked = id.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        var model = models.Describe(models.Find(asked));
        if (model.Expert is { } expert && models.List().All(listed => listed.Expert?.Id != expert.Id))
            throw ApiErrors.ModelNotFound(model.Name);
        return context.SendJsonAsync(json => WriteModel(json, model.Aliases.Contains(asked) ? asked : model.Name, model, clock));
    }

    private static void WriteModel(Utf8JsonWriter json, string name, ServedModel model, RouterClock clock)
    {
        json.WriteStartObject();
        json.WriteString(Names.Id, name);
        json.WriteString(Names.Object, Names.Model);
        json.WriteNumber(Names.Created, clock.StartedUnixSeconds);
        json.WriteString(Names.OwnedBy, Names.Mesh);
        // What other servers and their clients call it.
        if (model.ContextLength is { } length)
        {
            json.WriteNumber("context_length"u8, length);
            json.WriteNumber("max_model_len"u8, length);
        }
        if (model.Description is { Length: > 0 } description)
            json.WriteString("description"u8, description);
        json.WriteEndObject();
    }
}
