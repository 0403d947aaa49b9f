using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Workers;

/// <summary>For a router that reads <c>Mesh:Models</c> itself. Follows its folders and catalogue files.</summary>
public sealed partial class FolderCatalogue(
    ExpertDirectory experts, CatalogueRules rules, IOptions<RegistryOptions> options, IHostEnvironment environment, TimeProvider time, ILogger<FolderCatalogue> log)
    : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.Value.Models is not { Length: > 0 } models)
            return;
        await foreach (var (catalogue, news) in new LiveCatalogue(models, environment.ContentRootPath, time).ChangesAsync(experts.Catalogue!, stoppingToken))
        {
            foreach (var line in news)
                LogNews(line);
            await rules.ApplyAsync(catalogue, isStart: false, stoppingToken);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Mesh__Models: {Line}")]
    private partial void LogNews(string line);
}
