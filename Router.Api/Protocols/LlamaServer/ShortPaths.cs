namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server answers the routes of OpenAI without <c>/v1</c> as well, and clients were set up for that.</summary>
internal static class ShortPaths
{
    private static readonly Dictionary<string, string> Full = new(StringComparer.Ordinal)
    {
        ["/chat/completions"] = "/v1/chat/completions",
        ["/models"] = "/v1/models",
        ["/responses"] = "/v1/responses",
        ["/rerank"] = "/v1/rerank",
        ["/reranking"] = "/v1/rerank",
        ["/v1/reranking"] = "/v1/rerank",
        ["/v1/health"] = "/health",
    };

    /// <summary>Before the routing.</summary>
    public static void Expand(HttpRequest request)
    {
        if (request.Path.Value is { } path && Full.TryGetValue(path, out var full))
            request.Path = full;
    }
}
