using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>The API tells no folder. By this hash a client that knows a path can tell its expert from one whose file has the same name.</summary>
public static class SourceHash
{
    private const int Bytes = 8;

    public static string Of(ExpertSpec spec) => Of(string.Join('\n', spec.Adapters.Select(adapter => adapter.Path).Prepend(spec.ModelPath)));

    /// <param name="path">Or the <c>hf:</c> name, of a model without adapters.</param>
    public static string Of(string path) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)), 0, Bytes);
}
