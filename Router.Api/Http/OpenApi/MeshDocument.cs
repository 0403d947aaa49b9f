using System.Text.Json;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Router.Api.Http.OpenApi;

/// <summary>The OpenAPI document at <c>/openapi/v1.json</c>. Requests are read by hand for OpenAI's error messages; the records in this folder describe them.</summary>
internal static class MeshDocument
{
    private static readonly int[] CommonErrors = [400, 401, 429, 503];

    public static void AddMeshDocument(this IServiceCollection services) => services
        .ConfigureHttpJsonOptions(json => json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower)   // as the answers are written
        .Configure<OpenApiOptions>("v1", options => options.OpenApiVersion = OpenApiSpecVersion.OpenApi3_1)   // as released; the default is 3.2
        .AddOpenApi("v1", options => options.AddSchemaTransformer(SettingSchemas.AddAsync).AddDocumentTransformer((document, _, _) =>
    {
        document.Info = new()
        {
            Title = "Mesh router",
            Version = "v1",
            Description = "Serves many small language models as one. The OpenAI and Anthropic APIs are under /v1, Ollama's is under /api, and the mesh's own is under /mesh. "
                + "Errors use OpenAI's format, Anthropic's under /v1/messages, and Ollama's under /api. "
                + "In every API, the header `x-mesh-own-machines: true` keeps a request off all untrusted machines.",
        };
        // The server is relative, because a proxy changes scheme and host. It is the proxy's prefix, or else the folder above the document's.
        var prefix = Uri.TryCreate(document.Servers?.FirstOrDefault()?.Url, UriKind.Absolute, out var asked) ? asked.AbsolutePath.TrimEnd('/') : "";
        document.Servers = [new() { Url = prefix.Length > 0 ? prefix : ".." }];
        document.Components ??= new();
        document.AddComponent("key", new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer", Description = "An API key, if the router requires keys." });
        document.AddComponent("header", new OpenApiSecurityScheme { Type = SecuritySchemeType.ApiKey, In = ParameterLocation.Header, Name = "x-api-key",
            Description = "The API key, as an alternative to the Authorization header." });
        document.Security = [new(), new() { [new("key", document)] = [] }, new() { [new("header", document)] = [] }];
        return Task.CompletedTask;
    }));

    public static void MapMeshDocument(this IEndpointRouteBuilder app) => app.MapOpenApi("/openapi/{documentName}.json");

    public static void Describe<TRequest, TResponse>(this RouteHandlerBuilder endpoint, string tag, string summary) where TRequest : notnull =>
        endpoint.Describe<TRequest, TResponse, ErrorResponse>(tag, summary);

    public static void Describe<TRequest, TResponse, TError>(this RouteHandlerBuilder endpoint, string tag, string summary) where TRequest : notnull =>
        endpoint.Accepts<TRequest>("application/json").Produces<TResponse>().Describe<TError>(tag, summary, []);

    public static void Describe<TResponse>(this RouteHandlerBuilder endpoint, string tag, string summary) => endpoint
        .Produces<TResponse>().Describe(tag, summary);

    /// <summary>What every operation has: a tag, a summary, and the errors of all besides its <paramref name="errors"/>.</summary>
    public static RouteHandlerBuilder Describe(this RouteHandlerBuilder endpoint, string tag, string summary, params IEnumerable<int> errors) =>
        endpoint.Describe<ErrorResponse>(tag, summary, errors);

    public static RouteHandlerBuilder Describe<TError>(this RouteHandlerBuilder endpoint, string tag, string summary, IEnumerable<int> errors)
    {
        foreach (var status in errors.Concat(CommonErrors))
            endpoint.Produces<TError>(status);
        return endpoint.WithTags(tag).WithSummary(summary);
    }
}
