namespace Mesh.Platform.Processes;

/// <summary>How the child of <c>mesh serve</c> begins.</summary>
public enum ChildStart
{
    /// <summary>The router says what to load.</summary>
    Idle,

    /// <summary>It loads a model before the router asks for one.</summary>
    ModelFirst,

    /// <summary>The mesh may be halted, so the runner takes no call before the worker is up.</summary>
    WorkerFirst,
}
