using Mesh.Store.Settings;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Mesh.Accounts.Keys;

/// <summary>The pages that may use the router from a browser: its own, also behind a proxy, and those that <see cref="RouterOptions.AllowedOrigins"/> names.</summary>
public static class Origins
{
    public static void AddTo(IServiceCollection services)
    {
        services.AddCors().AddSingleton(provider =>
            new PageRules("router", [.. provider.GetRequiredService<IOptions<RouterOptions>>().Value.AllowedOrigins], provider.GetRequiredService<IConfiguration>()));
        services.AddOptions<CorsOptions>().Configure<PageRules>((cors, pages) => pages.AddPolicy(cors));
    }
}
