using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Mesh.Features.Audits;

/// <summary>No equal model can be had, so a replica cannot be audited now; this says nothing of it.</summary>
/// <param name="reason">In a word, for metrics.</param>
public sealed class NoEqualModelException(string reason, string message) : Exception(message)
{
    public string Reason { get; } = reason;
}

/// <summary>A replica and where it computes.</summary>
/// <param name="Host">The joined machine or the worker. A gateway only passes a machine's answers on, so it is not the host and may audit them.</param>
/// <param name="Card">Null while it is not known.</param>
public sealed record Hosted(ExpertId Name, bool IsJoined, string? Host, ModelCard? Card)
{
    /// <summary>A machine may have the name of a worker without being it.</summary>
    public bool IsBeside(Hosted other) => (IsJoined, Host) == (other.IsJoined, other.Host);
}

/// <summary>The reference of an audit. Its card is known, and the audited replica has no say in it.</summary>
/// <param name="Load">Null for a copy that serves only audits.</param>
/// <param name="Needed">A request waits for the copy's memory.</param>
public sealed record EqualModel(Hosted Replica, IExpertChannel Channel, ExpertLoad? Load = null, CancellationToken Needed = default);
