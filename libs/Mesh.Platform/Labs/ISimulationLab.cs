using Mesh.Platform.Status;

namespace Mesh.Platform.Labs;

/// <summary>The experiments of <c>mesh simulate</c>. A lab implements it.</summary>
public interface ISimulationLab
{
    /// <summary>The kinds of meshes on which batch windows are compared. A constant, so that the command's help loads no lab.</summary>
    const int WindowRows = 18;

    IReadOnlyList<(string Name, string Description)> Scenarios { get; }

    /// <param name="picture">The SVG file for its timeline; null: none.</param>
    /// <returns>Whether all invariants held.</returns>
    bool RunScenario(string name, int seed, bool showsAllEvents, string? picture, ILabReport report);

    /// <returns>Whether all invariants held.</returns>
    bool RunScenarios(IReadOnlyList<string> names, int firstSeed, int seeds, ILabReport report, CancellationToken cancellationToken);

    /// <param name="row">From 1. Null: all.</param>
    void CompareWindows(int? row, int seeds, double seconds, ILabReport report, CancellationToken cancellationToken);

    /// <param name="row">From 1.</param>
    void DrawWindows(int row, double seconds, string picture);

    void ComparePriors(int seeds, double seconds, ILabReport report, CancellationToken cancellationToken);

    /// <param name="sizes">Numbers of learners, the smallest first.</param>
    /// <param name="questions">For each size.</param>
    /// <param name="life">Questions for the growing swarm.</param>
    Task MeasureSwarmAsync(int[] sizes, int questions, int life, string? picture, ILabReport report, CancellationToken cancellationToken);
}

/// <summary>Takes what an experiment finds, as plain text.</summary>
public interface ILabReport
{
    /// <summary>A line of the result.</summary>
    void Print(string line);

    /// <summary>A line beside the result, about the work that begins.</summary>
    void Say(string line);

    void Table(string[] columns, IEnumerable<string[]> rows);

    T WithProgress<T>(Func<BeginProgress, T> work);
}
