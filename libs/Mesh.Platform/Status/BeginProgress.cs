namespace Mesh.Platform.Status;

/// <summary>Announces a piece of long work to whoever shows its progress.</summary>
/// <returns>Takes the number of steps that were done since its last call, on any thread.</returns>
public delegate Action<int> BeginProgress(string name, int steps);
