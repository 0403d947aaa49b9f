namespace Router.Api.Protocols.LlamaServer;

/// <summary>
/// The routes that llama.cpp's server has beside OpenAI's, in its own form, for clients that were written for it. They are in no OpenAPI document: its documentation
/// describes them.
/// </summary>
internal static class LlamaEndpoints
{
    public static void MapLlamaServer(this IEndpointRouteBuilder app)
    {
        var routes = app.MapGroup("").WithMetadata(new LlamaErrors()).ExcludeFromDescription();
        routes.MapPost("/completion", LlamaCompletions.CompleteAsync);
        routes.MapPost("/completions", LlamaCompletions.CompleteAsync);
        routes.MapPost("/infill", LlamaCompletions.InfillAsync);
        routes.MapPost("/embedding", LlamaEmbeddings.EmbedAsync);
        routes.MapPost("/embeddings", LlamaEmbeddings.EmbedAsync);
        routes.MapPost("/tokenize", LlamaTokens.TokenizeAsync);
        routes.MapPost("/detokenize", LlamaTokens.DetokenizeAsync);
        routes.MapPost("/apply-template", LlamaProps.ApplyTemplateAsync);
        routes.MapGet("/props", LlamaProps.GetAsync);
        routes.MapGet("/slots", LlamaProps.ListSlotsAsync);
    }
}
