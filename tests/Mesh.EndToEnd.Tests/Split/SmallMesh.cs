using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Mesh.EndToEnd.Tests.Split;

/// <summary>A mesh whose only model exceeds its budget. Two hosts with <see cref="Half"/> each can hold that.</summary>
/// <param name="budget">Of the workers.</param>
public abstract class SmallMesh(string sidecar, string transport, long budget) : JoinableMesh(
    sidecar, TwoPorts(), "127.0.0.1", transport,
    $"--Mesh:Models={Model}", $"--Mesh:Worker:MemoryBudget={budget}", "--Mesh:Inference:MaxContext=2048", "--Mesh:Inference:Threads=1", "--Mesh:Gpu=off")
{
    public const long Half = 150_000_000;

    public static readonly string Model = TestData.PathOf(TestData.SmolLm);

    public bool HoldsAStage { get; } = budget == Half;

    public override string? Missing { get; } = !OperatingSystem.IsLinux() ? "Needs Linux."
        : TestData.Missing(TestData.SmolLm) ?? (sidecar == "daprd" ? DaprPrograms.Missing : null);

    protected override int ReadyExperts => 0;

    protected override int RefusedExperts => 1;
}

public sealed class SmallUnderServe() : SmallMesh("embedded", "direct", Half)
{
    protected override bool IsServed => true;
}

public sealed class TinyOnDaprd() : SmallMesh("daprd", "actor", budget: 1_000_000);
