using Mesh.Hosting.Processes;
using Mesh.Platform.Files;

namespace Mesh.Hosting.Services;

public enum ServiceState { Running, Restarting, Stopped, Failed }

/// <param name="IsSecret">Only its owner may read it.</param>
public sealed record ServiceFile(string Path, string Text, bool IsSecret = false);

/// <summary>Whom the service runs for.</summary>
/// <param name="IsPrivileged">Root, or an administrator in an elevated terminal.</param>
internal sealed record ServiceUser(string Name, string Home, bool IsPrivileged);

/// <summary>The part of an operating system that keeps the one service of a user running. A command that fails throws a <see cref="ToolException"/>.</summary>
public abstract class ServiceManager(TimeProvider time)
{
    public const string Name = "mesh";
    protected const int LogLines = 10;

    /// <summary>The file that the system reads.</summary>
    public abstract string Definition { get; }

    /// <summary>The command or file that shows the output.</summary>
    public abstract string Log { get; }

    public bool IsInstalled => File.Exists(Definition);

    /// <summary>The file that holds the secrets.</summary>
    protected abstract string Settings { get; }

    protected TimeProvider Time => time;

    /// <summary>The definition first.</summary>
    public abstract IReadOnlyList<ServiceFile> FilesOf(ServicePlan plan);

    /// <exception cref="ToolException">This manager does not run here.</exception>
    public abstract Task EnsureAvailableAsync(CancellationToken cancellationToken);

    public abstract Task StartAsync(CancellationToken cancellationToken);

    /// <summary>Returns when it has ended.</summary>
    public abstract Task StopAsync(CancellationToken cancellationToken);

    public abstract Task<ServiceState> StateAsync(CancellationToken cancellationToken);

    public abstract Task<IReadOnlyList<string>> LastLinesAsync(CancellationToken cancellationToken);

    /// <summary>Replaces what is installed. It does not start it.</summary>
    /// <returns>A sentence that says when the system starts it.</returns>
    public async Task<string> InstallAsync(IReadOnlyList<ServiceFile> files, CancellationToken cancellationToken)
    {
        if (IsInstalled)
            await StopAsync(cancellationToken);
        OwnerOnly.MakeFolder(Path.GetDirectoryName(Settings)!);
        File.Delete(Settings);
        try
        {
            foreach (var file in files)
                Write(file);
            return await RegisterAsync(cancellationToken);
        }
        catch (Exception fault) when (fault is ToolException or IOException or UnauthorizedAccessException)
        {
            DeleteFiles();
            throw;
        }
    }

    /// <summary>Stops the service for a step that needs its data folder, and starts it again if that step fails.</summary>
    public async Task StopForAsync(Func<Task> step, CancellationToken cancellationToken)
    {
        var wasRunning = IsInstalled && await StateAsync(cancellationToken) is ServiceState.Running or ServiceState.Restarting;
        try
        {
            if (wasRunning)
                await StopAsync(cancellationToken);
            await step();
        }
        catch when (wasRunning)
        {
            await StartAsync(CancellationToken.None);
            throw;
        }
    }

    public async Task UninstallAsync(CancellationToken cancellationToken)
    {
        await StopAsync(cancellationToken);
        await UnregisterAsync(cancellationToken);
    }

    protected abstract Task<string> RegisterAsync(CancellationToken cancellationToken);

    /// <summary>Also deletes the files.</summary>
    protected abstract Task UnregisterAsync(CancellationToken cancellationToken);

    protected virtual void WriteDefinition(string text) => File.WriteAllText(Definition, text);

    protected void DeleteFiles()
    {
        foreach (var file in new[] { Settings, Definition }.Where(File.Exists))
            File.Delete(file);
        if (Path.GetDirectoryName(Settings) is { } folder && Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any())
            Directory.Delete(folder);
    }

    protected Task<SystemCommand> RunAsync(string[] command, CancellationToken cancellationToken) => SystemCommand.RunAsync(command, time, cancellationToken);

    private void Write(ServiceFile file)
    {
        if (file.IsSecret)
        {
            DurableFile.Write(file.Path, System.Text.Encoding.UTF8.GetBytes(file.Text));
            return;
        }
        Directory.CreateDirectory(Path.GetDirectoryName(file.Path)!);
        WriteDefinition(file.Text);
    }
}
