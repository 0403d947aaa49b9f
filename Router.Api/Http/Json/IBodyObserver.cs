using System.Text.Json;

namespace Router.Api.Http.Json;

/// <summary>A feature of a request that sees its JSON object before the route does.</summary>
internal interface IBodyObserver
{
    Task OnReadAsync(JsonElement body, CancellationToken cancellationToken);
}
