using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Mesh.Testing.Released;

/// <summary>A service with its real routes on a free loopback port. Its background work is left out, so it needs no sidecar.</summary>
public static class DocumentHost
{
    public static WebApplication Build(string data, Action<WebApplicationBuilder> add)
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", $"--Mesh:Data={data}"]);
        add(builder);
        builder.Logging.ClearProviders();
        builder.Services.RemoveAll<IHostedService>();
        return builder.Build();
    }

    public static async Task<string> GetAsync(WebApplication app, string path)
    {
        await app.StartAsync();
        using var client = new HttpClient { BaseAddress = new(app.Urls.First()) };
        var text = await client.GetStringAsync(path);
        await app.StopAsync();
        return text;
    }
}
