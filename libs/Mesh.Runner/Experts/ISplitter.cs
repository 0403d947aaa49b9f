using Mesh.Contracts.Experts;

namespace Mesh.Runner.Experts;

/// <summary>Runs a model as a chain of stages on this worker and on own machines.</summary>
/// <remarks>The methods throw <see cref="SplitRefusedException"/> where the model cannot be split, or not yet.</remarks>
public interface ISplitter
{
    /// <summary>Completes when a model that lacked memory may fit.</summary>
    Task WaitForRoomAsync(CancellationToken cancellationToken);

    /// <summary>Before a download: whether all hosts together have room for so many bytes of weights.</summary>
    Task CheckSizeAsync(ExpertSpec spec, long bytes, CancellationToken cancellationToken);

    /// <param name="spec">With checked paths, here and below.</param>
    Task<ModelCard> InspectAsync(ExpertSpec spec, CancellationToken cancellationToken);

    /// <param name="expert">Is told how far it is.</param>
    Task<ISplitBackend> LoadAsync(HostedExpert expert, ExpertSpec spec);
}

public interface ISplitBackend : IExpertBackend
{
    Chain Chain { get; }

    /// <summary>Completes with the reason when a stage is lost and no host can take its layers.</summary>
    Task<SplitRefusedException> Failed { get; }
}

/// <param name="missingBytes">See <see cref="ExpertStatus.MissingBytes"/>.</param>
public sealed class SplitRefusedException(string message, long missingBytes = 0) : Exception(message)
{
    public long MissingBytes => missingBytes;

    /// <summary>The budgets are enough, but other models use them now.</summary>
    public bool IsShortage { get; init; }
}
