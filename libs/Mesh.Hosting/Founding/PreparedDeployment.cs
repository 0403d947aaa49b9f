using System.Text.Json.Nodes;
using Mesh.Governance.Http.Genesis;

namespace Mesh.Hosting.Founding;

/// <summary>What a platform needs to start a governed mesh.</summary>
/// <param name="Secrets">The chart's value and the Azure template's parameter <c>secrets</c>. It has only the hash of the first API key.</param>
/// <param name="WorkerFleets">Their names.</param>
/// <param name="KeysOutsideGenesis">The public keys of fleets that were added or replaced later.</param>
public sealed record PreparedDeployment(GenesisDocument Genesis, JsonObject Secrets, string[] WorkerFleets, string[] KeysOutsideGenesis);
