using Dapr.Conformance.Tests.Workflows.Hosting;
using Mesh.Testing.Sidecars;

namespace Dapr.Conformance.Tests.Hosting;

/// <summary>The two kinds of sidecar that every fact is asked of.</summary>
public abstract class Kind
{
    public static readonly Kind Embedded = new EmbeddedKind();
    public static readonly Kind Daprd = new DaprdKind();

    /// <summary>Null, or why it cannot run here.</summary>
    public abstract string? Missing { get; }

    public abstract SidecarSet Create(SidecarSpec spec);

    private sealed class EmbeddedKind : Kind
    {
        public override string? Missing => null;
        public override SidecarSet Create(SidecarSpec spec) => new EmbeddedSet(spec);
    }

    private sealed class DaprdKind : Kind
    {
        public override string? Missing => DaprPrograms.Missing;
        public override SidecarSet Create(SidecarSpec spec) => new DaprdSet(spec);
    }
}
