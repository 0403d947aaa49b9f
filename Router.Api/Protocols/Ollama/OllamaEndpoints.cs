using Mesh.Contracts.Requests;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;

namespace Router.Api.Protocols.Ollama;

/// <summary>Ollama's API, under <c>/api</c>.</summary>
internal static class OllamaEndpoints
{
    /// <summary>The release of Ollama whose API this follows. Clients choose their features by it, so it is not the mesh's own version.</summary>
    private const string Version = "0.32.0";

    private const string Tag = "Ollama";

    public static IServiceCollection AddOllama(this IServiceCollection services) =>
        services.AddSingleton<OllamaAnswers>().AddSingleton<OllamaEmbeddings>().AddSingleton<OllamaModels>().AddSingleton<OllamaPull>().AddSingleton<Downloads>()
            .AddSingleton<OllamaDelete>().AddSingleton<ModelUpdates>().AddSingleton<DownloadOrders>()
            .AddSingleton<OllamaCreate>().AddSingleton<AdapterBlobs>();

    public static void MapOllama(this IEndpointRouteBuilder app)
    {
        app.MapPost("/api/chat", (HttpContext context, OllamaAnswers answers) => answers.ChatAsync(context))
            .Describe<OllamaChatRequest, OllamaAnswer, OllamaError>(Tag, "Answers a conversation, as lines of JSON unless `stream` is false.");
        app.MapPost("/api/generate", (HttpContext context, OllamaAnswers answers) => answers.GenerateAsync(context))
            .Describe<OllamaGenerateRequest, OllamaAnswer, OllamaError>(Tag, "Answers a prompt, as lines of JSON unless `stream` is false.");
        app.MapPost("/api/embed", (HttpContext context, OllamaEmbeddings embeddings) => embeddings.EmbedAsync(context))
            .Describe<OllamaEmbedRequest, OllamaEmbedResponse, OllamaError>(Tag, "Returns normalised embeddings of texts.");
        app.MapPost("/api/embeddings", (HttpContext context, OllamaEmbeddings embeddings) => embeddings.EmbedOneAsync(context))
            .Describe<OllamaEmbeddingRequest, OllamaEmbeddingResponse, OllamaError>(Tag, "Returns the embedding of one text. The older form of /api/embed.");
        app.MapPost("/api/show", (HttpContext context, OllamaModels models) => models.ShowAsync(context))
            .Describe<OllamaModelRequest, OllamaShowResponse, OllamaError>(Tag, "Returns a model's template, details and capabilities without loading it.");
        app.MapPost("/api/pull", (HttpContext context, OllamaPull pull) => pull.PullAsync(context)).WithMetadata(RouteTraits.MachineCommand)
            .Describe<OllamaPullRequest, OllamaProgress, OllamaError>(Tag, "Adds or updates a model of the hub, with an admin's key.");
        app.MapDelete("/api/delete", (HttpContext context, OllamaDelete delete) => delete.DeleteAsync(context))
            .ForAdmins().Describe<OllamaModelRequest, OllamaProgress, OllamaError>(Tag, "Removes a model and deletes its download.");
        app.MapGet("/api/tags", (HttpContext context, OllamaModels models) => models.ListAsync(context))
            .Produces<OllamaModelList>().Describe<OllamaError>(Tag, "Lists the ensembles and each available expert, loaded or not.", []);
        app.MapGet("/api/ps", (HttpContext context, OllamaModels models) => models.ListLoadedAsync(context))
            .Produces<OllamaModelList>().Describe<OllamaError>(Tag, "Lists the loaded experts.", []);
        app.MapGet("/api/version", () => new OllamaVersion(Version)).Describe<OllamaError>(Tag, "Returns the release of Ollama whose API is served.", []);

        app.MapPost("/api/create", (HttpContext context, OllamaCreate create) => create.CreateAsync(context)).ForAdmins()
            .Describe<OllamaCreateRequest, OllamaProgress, OllamaError>(Tag, "Makes a named model that shares the weights of another.");
        app.MapPost("/api/copy", (HttpContext context, OllamaCreate create) => create.CopyAsync(context)).ForAdmins()
            .Describe<OllamaCopyRequest, OllamaProgress, OllamaError>(Tag, "Gives a model, with its Modelfile, a second name.");
        app.MapPost("/api/blobs/{digest}", (HttpContext context, string digest, AdapterBlobs blobs) => blobs.UploadAsync(context, digest))
            .ForAdmins().ChangesTheMesh().ExcludeFromDescription();
        app.MapGet("/api/blobs/{digest}", (string digest, AdapterBlobs blobs) =>
            blobs.Find(digest) is null ? throw ApiErrors.NotFound("blob not found") : Results.Ok()).ExcludeFromDescription();

        // With status 400, the only one whose message all of Ollama's clients show.
        app.MapPost("/api/push", void () => throw ApiErrors.Invalid(null, "pushing models is not supported.", ApiErrors.UnsupportedValue))
            .ExcludeFromDescription();
    }
}
