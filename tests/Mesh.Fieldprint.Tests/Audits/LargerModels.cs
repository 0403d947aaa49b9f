using Mesh.Testing;

namespace Mesh.Fieldprint.Tests.Audits;

/// <summary>SmolLM2-135M-Instruct in Q4_1, of which nobody has measured a band.</summary>
public sealed class LargerModels : AuditedModels
{
    internal override string Declared { get; } = TestData.PathOf(TestData.SmolLm);

    public override Task InitializeAsync() => File.Exists(Declared) ? base.InitializeAsync() : Task.CompletedTask;
}
