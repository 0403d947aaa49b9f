using Mesh.Contracts.Requests;
using Mesh.Mcp;
using Router.Api.Features.Tools.Calls;
using Router.Api.Features.Tools.Grants;
using Router.Api.Http;
using Router.Api.Http.OpenApi;
using Router.Api.Http.Security;
using Router.Api.State;

namespace Router.Api.Features.Tools;

/// <summary><c>GET /mesh/tools</c>. No route adds or changes a server.</summary>
internal static class ToolEndpoints
{
    public static void AddTools(this IServiceCollection services)
    {
        services.AddSingleton<ToolAccess>().AddSingleton<IToolOffer, ToolOffer>();
        services.AddSingleton(provider => new CallStore(CallStore.Tables.Open(provider), provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<IUserData>(provider => provider.GetRequiredService<CallStore>());
    }

    public static void MapTools(this IEndpointRouteBuilder app)
    {
        app.MapGet("/mesh/tools", List).Describe("Mesh", "Lists the MCP servers that the caller may use, and says whether there is a search.");
        app.MapGet("/mesh/tools/{name}", ShowAsync).Describe("Mesh", "Lists the tools of an MCP server. That starts the server.",
            StatusCodes.Status404NotFound, StatusCodes.Status503ServiceUnavailable);
    }

    private static ToolServerList List(HttpContext context, IToolServers servers, IToolOffer offer) =>
        new([.. servers.Names.Where(name => offer.HasServer(context, name)).Select(name => new ToolServerName(name))], offer.HasSearch(context));

    private static async Task<ToolServerView> ShowAsync(HttpContext context, string name, IToolServers servers, IToolOffer offer)
    {
        if (!offer.HasServer(context, name))
            throw ApiErrors.NotFound("This tool server is not set up, or not granted to you.", "name", "tool_server_not_found");
        try
        {
            var tools = await servers.ListAsync(name, context.RequestAborted);
            return new(name, [.. tools.Select(tool => new ToolView(tool.Name, tool.Description, tool.IsAllowed))]);
        }
        catch (ToolServerException fault)
        {
            throw new ApiException(ErrorKind.Unavailable, fault.Message, code: "tool_server_failed");
        }
    }

    /// <summary>A search by an MCP tool uses that server's credentials, so it needs that server's grant.</summary>
    private sealed class ToolOffer(IToolServers servers, ToolAccess access) : IToolOffer
    {
        public bool HasServer(HttpContext context, string name) => servers.Names.Contains(name) && access.MayUse(context, name);

        public bool HasSearch(HttpContext context) =>
            !Caller.Of(context).IsGuest && servers.Search is { } search && (search.Server is null || HasServer(context, search.Server));
    }
}

internal sealed record ToolServerList(IReadOnlyList<ToolServerName> Servers, bool Search);

internal sealed record ToolServerName(string Name);

internal sealed record ToolServerView(string Name, IReadOnlyList<ToolView> Tools);

/// <param name="Allowed">The owner lets it run without a user's approval.</param>
internal sealed record ToolView(string Name, string Description, bool Allowed);
