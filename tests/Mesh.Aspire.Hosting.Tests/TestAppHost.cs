using System.Text.Json;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

// The tests start whole meshes, and one changes this process's environment.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

namespace Mesh.Aspire.Hosting.Tests;

/// <summary>Makes AppHosts without a dashboard, which keep everything in one folder.</summary>
internal static class TestAppHost
{
    /// <summary>The folder of the <c>mesh</c> that was built with these tests.</summary>
    public static string BuiltTool { get; } = Path.Combine(
        Checkout.Root, "tools", "mesh",
        Path.GetRelativePath(Path.Combine(Checkout.Root, "tests", "Mesh.Aspire.Hosting.Tests"), AppContext.BaseDirectory));

    public static IDistributedApplicationBuilder Create(string folder, params string[] arguments)
    {
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = ["--DcpPublisher:WaitForResourceCleanup=true", .. arguments],
            AssemblyName = typeof(TestAppHost).Assembly.GetName().Name,
            ProjectDirectory = folder,
            DisableDashboard = true,
        });
        builder.Configuration["Aspire:Store:Path"] = folder;
        builder.Services.AddLogging(logging => logging.ClearProviders());
        return builder;
    }

    /// <returns>The resources of its manifest.</returns>
    public static async Task<JsonElement> PublishAsync(string folder, Action<IDistributedApplicationBuilder> add)
    {
        var file = Path.Combine(folder, "manifest.json");
        var builder = Create(folder, "--operation", "publish", "--publisher", "manifest", "--output-path", file);
        add(builder);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await using var app = builder.Build();
        await app.RunAsync(limit.Token);
        return JsonElement.Parse(await File.ReadAllTextAsync(file, limit.Token)).GetProperty("resources");
    }

    /// <summary>The text at a path of properties, such as <c>llm/env/HF_HOME</c>.</summary>
    public static string At(this JsonElement element, string path) => path.Split('/')
        .Aggregate(element, (parent, name) => int.TryParse(name, out var index) ? parent[index] : parent.GetProperty(name)).ToString();
}
