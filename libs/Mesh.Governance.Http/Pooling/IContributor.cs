using Mesh.Governance.Configurations;
using Mesh.Learning.Pooling;

namespace Mesh.Governance.Http.Pooling;

/// <summary>What a node shares in a round of learning; a service of the container, where there is one.</summary>
public interface IContributor
{
    /// <summary>A pool of the node's member alone; null if it shares nothing.</summary>
    /// <param name="settings">They say which feedback counts.</param>
    /// <exception cref="NodeRefusedException">It cannot tell now.</exception>
    Pool? Contribute(LearningSettings? settings);
}
