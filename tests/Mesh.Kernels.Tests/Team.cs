using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Tests;

/// <summary>Runs operations one after the other as ggml does, on threads that share a workspace.</summary>
internal sealed class Team(InstructionSet instructions) : IDisposable
{
    public Workspace Workspace { get; } = new(instructions);

    /// <summary>One for each instruction set of this processor.</summary>
    public static void WithEach(Action<Team> test)
    {
        foreach (var instructions in InstructionSets.Supported)
        {
            using var team = new Team(instructions);
            test(team);
        }
    }

    public void Run<T>(T operation, int threads) where T : struct, IOperation
    {
        Thread[] others = [.. Enumerable.Range(1, threads - 1).Select(thread => new Thread(() => Workspace.Run(operation, thread, threads)))];
        Array.ForEach(others, thread => thread.Start());
        Workspace.Run(operation, 0, threads);
        Assert.All(others, thread => Assert.True(thread.Join(TimeSpan.FromMinutes(1))));
    }

    public void Dispose() => Workspace.Dispose();
}
