namespace Mesh.Hosting.Services;

/// <summary>A service that has ended is always started again: no exit code tells a wrong setting from a disk or a network that is not there yet.</summary>
public static class RestartPolicy
{
    /// <summary>Processes of a mesh that was killed end within 15 s, and hold its ports until then.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(30);

    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60);
}
