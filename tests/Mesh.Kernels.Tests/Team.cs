using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Tests;

/// <summary>Runs operations one after the other as ggml does, on threads that share a workspace.</summary>
internal sealed class Team(Workspace workspace) : IDisposable
{
    public Workspace Workspace => workspace;

    /// <summary>One for each instruction set of this processor, and one for AVX-512 as processors without AVX-VNNI have it.</summary>
    public static void WithEach(Action<Team> test)
    {
        var workspaces = InstructionSets.Supported.Select(instructions => new Workspace(instructions)).ToList();
        if (workspaces is [.., { Instructions: InstructionSet.Avx512, UsesVnni: true }])
            workspaces.Add(new(InstructionSet.Avx512) { UsesVnni = false });
        foreach (var workspace in workspaces)
        {
            using var team = new Team(workspace);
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
