namespace Router.Api.Http;

/// <summary>Which of the mesh's own tools a caller may use. Asking starts no server.</summary>
internal interface IToolOffer
{
    bool HasServer(HttpContext context, string name);

    bool HasSearch(HttpContext context);
}
