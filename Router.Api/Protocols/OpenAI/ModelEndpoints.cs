using System.Text.Json;
using Mesh.Accounts.Users;
using Mesh.Contracts.Requests;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Router.Api.Http;
using Router.Api.Http.Json;
using Router.Api.Http.OpenApi;
using Router.Api.Protocols.Reading;
using Router.Api.Protocols.Writing;

namespace Router.Api.Protocols.OpenAI;

/// <summary><c>GET /v1/models</c>: the ensembles, each expert that answers at once or after a load, and their aliases.</summary>
internal static class ModelEndpoints
{
    public static void MapModels(this IEndpointRouteBuilder app)
    {
        app.MapGet("/v1/models", ListAsync).Describe<ModelList>("OpenAI", "Lists the ensembles and each available expert, loaded or not.");
        app.MapGet("/v1/models/{id}", GetAsync).Describe<ModelInfo>("OpenAI", "Returns one model.");
        // Some clients do not escape the slashes of a name such as acme/Heron-4B.
        app.MapGet("/v1/models/{owner}/{name}/{**rest}",
            (HttpContext context, string owner, string name, string? rest, ModelDirectory models, ExpertDirectory experts, RouterClock clock) =>
                GetAsync(context, $"{owner}/{name}/{rest}".TrimEnd('/'), models, experts, clock)).ExcludeFromDescription();
    }

    private static Task ListAsync(HttpContext context, ModelDirectory models, RouterClock clock) => context.SendJsonAsync(json =>
    {
        (string Name, ServedModel Model)[] listed = [.. ModelAccess.Filter(context, models.List())
            .Where(model => !(OtherMeshes.Sent(context.Request) && (model.Consensus is not null || models.PoolOf(model).Tokenizers is null)))
            .SelectMany(model => model.Aliases.Prepend(model.Name).Select(name => (name, model)))
            .DistinctBy(one => one.name.Contains(':') ? one.name : $"{one.name}:latest")];
        json.WriteStartObject();
        json.WriteString(Names.Object, Names.List);
        json.WriteStartArray(Names.Data);
        foreach (var (name, model) in listed)
            WriteModel(json, name, model, clock, models, withMembers: false);
        json.WriteEndArray();
        json.WriteStartArray("models"u8);
        foreach (var (name, model) in listed)
            WriteCapabilities(json, name, model);
        json.WriteEndArray();
        json.WriteEndObject();
    });

    private static Task GetAsync(HttpContext context, string id, ModelDirectory models, ExpertDirectory experts, RouterClock clock)
    {
        // The server leaves an escaped slash as it came.
        var asked = id.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        ModelAccess.Of(context)?.Check(asked);
        var model = models.Describe(models.Find(asked));
        if (model.Expert is { } expert && models.List(withUnlisted: true).All(listed => listed.Expert?.Id != expert.Id))
            throw ApiErrors.ModelNotFound(model.Name);
        // Programs that know a file's model by its id expect that id back.
        var isId = model.Expert?.Id is { } own && own.Value == asked && experts.ReadableIdOf(own) == model.Name;
        var name = isId || model.Aliases.Contains(asked) ? asked : model.Name;
        return context.SendJsonAsync(json => WriteModel(json, name, model, clock, models, withMembers: true));
    }

    /// <param name="withMembers">False in the list, which clients poll.</param>
    private static void WriteModel(Utf8JsonWriter json, string name, ServedModel model, RouterClock clock, ModelDirectory models, bool withMembers)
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
        if (model.Consensus is { } consensus)
        {
            json.WritePropertyName("consensus"u8);
            JsonSerializer.Serialize(json, consensus, JsonSerializerOptions.Web);
        }
        if (models.MainNameOf(model) is var main && main != name && ModelLookup.TagOf(model.Tags, name) is not { IsCreated: true })
            json.WriteString("same_as"u8, main);
        if (models.ThinksByDefault(model) is { } thinks)
            json.WriteBoolean("thinks_by_default"u8, thinks);
        if (withMembers)
            MemberJson.Write(json, model, models);
        json.WriteStartObject("architecture"u8);
        WriteTexts(json, "input_modalities"u8, model.Sees ? ["text", "image"] : ["text"]);
        WriteTexts(json, "output_modalities"u8, ["text"]);
        json.WriteEndObject();
        json.WriteEndObject();
    }

    /// <summary>An entry of llama-server's second list, where its clients look for <c>multimodal</c>.</summary>
    private static void WriteCapabilities(Utf8JsonWriter json, string name, ServedModel model)
    {
        json.WriteStartObject();
        json.WriteString("name"u8, name);
        json.WriteString(Names.Model, name);
        WriteTexts(json, "capabilities"u8, model.Sees ? ["completion", "multimodal"] : model.Expert?.Model?.EmbeddingsOnly == true ? ["embedding"] : ["completion"]);
        json.WriteEndObject();
    }

    private static void WriteTexts(Utf8JsonWriter json, ReadOnlySpan<byte> name, ReadOnlySpan<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }
}
