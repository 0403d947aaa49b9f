using Mesh.Inference.Experts;

namespace Mesh.Inference.Chains;

/// <summary>A stage's end of one link.</summary>
public sealed class StageServer
{
    /// <param name="stage">Loaded from a stage's file.</param>
    public StageServer(LlamaExpert stage, TimeProvider time) => throw new NotImplementedException();

    /// <summary>Whether a step is under way.</summary>
    public bool IsBusy => throw new NotImplementedException();

    /// <summary>Until the input ends or it is cancelled. Its steps and sessions have ended then.</summary>
    /// <exception cref="IOException">The link broke, or the other end broke its rules.</exception>
    public Task RunAsync(Stream input, Stream output, CancellationToken cancellationToken) => throw new NotImplementedException();
}
