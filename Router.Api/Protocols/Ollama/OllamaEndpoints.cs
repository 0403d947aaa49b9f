using Mesh.Contracts.Requests;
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
            .AddSingleton<OllamaDelete>().AddSingleton<ModelUpdates>().AddSingleton<DownloadOrders>();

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

        const string add = "Pull hf.co/OWNER/REPO, or add a GGUF file with POST /mesh/experts.";
        Refuse(app, HttpMethods.Post, "/api/create", $"creating models is not supported. {add}");
        Refuse(app, HttpMethods.Post, "/api/blobs/{digest}", $"uploading files is not supported. {add}");
        Refuse(app, HttpMethods.Post, "/api/copy", "copying models is not supported. Give the model an alias in the catalogue.");
        Refuse(app, HttpMethods.Post, "/api/push", "pushing models is not supported.");
        app.MapGet("/api/blobs/{digest}", void () => throw ApiErrors.NotFound("blob not found")).ExcludeFromDescription();
    }

    /// <summary>With status 400, the only one whose message all of Ollama's clients show.</summary>
    private static void Refuse(IEndpointRouteBuilder app, string method, string path, string message) =>
        app.MapMethods(path, [method], void () => throw ApiErrors.Invalid(null, message, ApiErrors.UnsupportedValue)).ExcludeFromDescription();
}
