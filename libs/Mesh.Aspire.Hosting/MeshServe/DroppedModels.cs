using Aspire.Hosting.MeshModels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Aspire.Hosting.MeshServe;

/// <summary>A mesh keeps what was pulled. So a model whose line was deleted from the AppHost would still be loaded at every start.</summary>
internal static partial class DroppedModels
{
    /// <summary>Removes the models that only an earlier run has named. Their downloads stay, and so do models that people pulled.</summary>
    /// <param name="folder">Holds the note of the last run's models.</param>
    public static async Task RemoveAsync(MeshResource mesh, string folder, IServiceProvider services, CancellationToken cancellationToken)
    {
        var (note, log) = (Path.Combine(folder, "models"), services.GetRequiredService<ResourceLoggerService>().GetLogger(mesh));
        string[] named = [.. mesh.Models.Where(model => model.FilePath is null).Select(model => model.Model)];
        try
        {
            if (File.Exists(note) && (await File.ReadAllLinesAsync(note, cancellationToken)).Except(named).ToArray() is [_, ..] dropped)
            {
                var router = new RouterClient(mesh.Router, services.GetRequiredService<TimeProvider>());
                await router.WaitForLeaseAsync(cancellationToken);
                var earlier = await router.FindAsync(dropped, cancellationToken);
                if (!earlier.Complete)
                    return;
                // An old name and a new one may mean the same model.
                var needed = (await router.FindAsync(mesh.Models.Select(model => model.Model), cancellationToken)).Experts;
                foreach (var id in earlier.Experts.Where(expert => expert.Kept).Select(expert => expert.Id).Except(needed.Select(one => one.Id)))
                {
                    await router.RemoveAsync(id, cancellationToken);
                    LogRemoved(log, id);
                }
            }
            Directory.CreateDirectory(folder);
            await File.WriteAllLinesAsync(note, named, cancellationToken);
        }
        // The mesh works all the same, and its next start tries again.
        catch (Exception fault) when (fault is RouterException or IOException or UnauthorizedAccessException)
        {
            LogFailed(log, fault.Message);
        }
    }

    [LoggerMessage(LogLevel.Information, "Removed the model '{Id}', which the AppHost no longer names. Its download stays.")]
    private static partial void LogRemoved(ILogger log, string id);

    [LoggerMessage(LogLevel.Warning, "Cannot remove the models that the AppHost no longer names: {Cause}")]
    private static partial void LogFailed(ILogger log, string cause);
}
