using System.Security.Cryptography;
using Mesh.Contracts.Labels;

namespace Mesh.Governance.Http;

/// <summary>The header by which a mesh knows its own requests to a server, whichever of its nodes and machines has sent them.</summary>
public sealed class MeshVia(IMeshNode node)
{
    public const string Header = "x-mesh-via";

    /// <summary>A mesh without a genesis has no other name.</summary>
    private readonly string _process = RandomNumberGenerator.GetHexString(32, lowercase: true);

    public string Value => Mesh is { } mesh ? $"{_process} {mesh}" : _process;

    private string? Mesh => field ??= node.Genesis is { } genesis ? ValueHash.Of(Header + genesis.ToJson())[..32] : null;

    public bool IsOwn(string value) => value.Split(' ').Any(id => id == _process || id == Mesh);
}
