using Dapr.Sidecar.Components;
using Dapr.Sidecar.State;
using Dapr.Sidecar.Storage;

namespace Dapr.Sidecar.Hosting;

/// <summary>The sidecar from its start to its end: as a program of its own, or inside <c>mesh serve</c>.</summary>
public static class SidecarProgram
{
    /// <param name="args">As <see cref="SidecarOptions.Help"/> lists them.</param>
    /// <param name="writeError">Gets each line for standard error.</param>
    /// <param name="embed">
    /// For a process that has other work too: replaces the sidecar's logs and its handling of signals. Paths in components then start at the state folder.
    /// </param>
    /// <returns>The exit code: 0, or 1 after a fault.</returns>
    public static async Task<int> RunAsync(IReadOnlyList<string> args, Action<string> writeError, Action<WebApplicationBuilder>? embed = null, CancellationToken stop = default)
    {
        try
        {
            var options = SidecarOptions.Parse(args, warning => writeError($"warning: {warning}"));
            options = embed is null ? options : options with { BaseDirectory = options.StateDirectory };
            using var folder = StateFolder.Take(options.StateDirectory);
            DataFormat.Check(options.StateDirectory);
            if (options.Apps.Count == 0)
            {
                await new StateStores(ComponentFiles.ReadSqlite(options.ResourcesPaths), options).DisposeAsync();
                return 0;
            }
            await using var app = SidecarHost.Build(options, embed);
            await app.StartAsync(CancellationToken.None);
            await app.WaitForShutdownAsync(stop);
            return 0;
        }
        catch (Exception fault) when (fault is FormatException or IOException or Microsoft.Data.Sqlite.SqliteException)
        {
            writeError($"error: {fault.Message}");
            return 1;
        }
    }
}
