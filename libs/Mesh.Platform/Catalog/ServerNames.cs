using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;

namespace Mesh.Platform.Catalog;

/// <summary>What the mesh calls the models of other servers.</summary>
public static class ServerNames
{
    private const int MaxIdLength = 64, HashBytes = 3;

    /// <summary>Without folders: some servers call a model by its path.</summary>
    public static string Shown(string model) =>
        (model is ['/' or '\\' or '.', ..] or [_, ':', '\\' or '/', ..] ? model.Split(['/', '\\'], StringSplitOptions.RemoveEmptyEntries).LastOrDefault() : null) ?? model;

    /// <summary>Equal for names that mean the same model: case, <c>:latest</c> and <c>.gguf</c> do not count.</summary>
    public static string KeyOf(string model) => Without(Without(Shown(model).ToLowerInvariant(), ":latest"), ".gguf");

    public static ServerModel? Find(ServerListing listing, string model) =>
        listing.Models.FirstOrDefault(one => one.Name == model) ?? listing.Models.FirstOrDefault(one => KeyOf(one.Name) == KeyOf(model));

    /// <summary><c>SERVER.MODEL</c>. An id that is too long, or is taken, ends with a hash of the name.</summary>
    public static ExpertId IdOf(ExpertId server, string model, bool isTaken = false)
    {
        var id = $"{server}.{ExpertId.FromText(KeyOf(model))}";
        if (id.Length <= MaxIdLength && !isTaken)
            return ExpertId.Parse(id);
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{server} {model}")), 0, HashBytes);
        return ExpertId.Parse($"{id[..Math.Min(id.Length, MaxIdLength - hash.Length - 1)]}-{hash}");
    }

    private static string Without(string name, string end) => name.EndsWith(end, StringComparison.Ordinal) ? name[..^end.Length] : name;
}
