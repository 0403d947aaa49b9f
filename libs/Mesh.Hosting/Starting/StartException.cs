namespace Mesh.Hosting.Starting;

/// <summary>The mesh cannot start. The message is for the person who started it, and says what to do.</summary>
public sealed class StartException(string message) : Exception(message);
