using Microsoft.Extensions.Configuration;

namespace Mesh.Inference.Windows;

/// <summary>The experiment behind every <see cref="WindowPolicy"/> but <see cref="WindowPolicy.AtOnce"/>. A lab implements it.</summary>
public interface IWindowLab
{
    /// <summary>The window of one lane.</summary>
    BatchWindow WindowOf(WindowPolicy policy, int seats, TimeSpan gathering, IPhaseBoundary? phase);

    /// <summary>Turns the phases of a process until the result is disposed.</summary>
    /// <exception cref="ArgumentException">The options of <c>Mesh:Phases</c> are out of range; the message lists every fault.</exception>
    IPhases StartPhases(IConfiguration configuration);
}
