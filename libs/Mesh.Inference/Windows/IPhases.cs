namespace Mesh.Inference.Windows;

/// <summary>The phases of the experts of a process. Whoever turns them implements it.</summary>
public interface IPhases
{
    /// <summary>From here on the decodes of a lane are cycles of a member, until the result is disposed.</summary>
    IPhase Join(string name);
}

/// <summary>The phase of one lane.</summary>
public interface IPhase : IPhaseBoundary, IDisposable
{
    /// <summary>Null: it does not turn.</summary>
    PhaseNow? Now { get; }

    /// <summary>A decode begins. It must neither wait nor allocate.</summary>
    void OnBegun();
}

/// <param name="Turn">Share of a turn, 0 to below 1.</param>
/// <param name="Order">r of all members that turn.</param>
public readonly record struct PhaseNow(double Turn, TimeSpan Period, double Order);
