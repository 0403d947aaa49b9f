using System.Security.Cryptography;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Platform.Catalog;

namespace Mesh.Hub.Presets;

/// <summary>The one file on which a preset's branches were trained. On any other they would run without a complaint, and answer badly.</summary>
/// <param name="Commit">One that has this file, whatever happens to the main branch.</param>
internal sealed record PresetBase(string Entry, HubName Name, string Sha256, string Commit)
{
    /// <returns>Null: the name is not that of a preset's base.</returns>
    public static PresetBase? Of(HubName name) => Preset.All.FirstOrDefault(p => p.HasBranches && p.Models.Contains(name.ToString())) is { } preset
        ? new(ModelName.Preset + preset.Name, name, preset.BaseSha256!, preset.BaseCommit!)
        : null;

    /// <summary>A blob is named after its hash. Only a system without links has to read the file.</summary>
    public bool IsIn(Snapshot snapshot)
    {
        if (Snapshot.Real(snapshot.PathOf(Name.File!)) is not { } file)
            return false;
        if (file.Name == Sha256)
            return true;
        using var bytes = file.OpenRead();
        return Convert.ToHexStringLower(SHA256.HashData(bytes)) == Sha256;
    }

    /// <param name="place">Where the other file is.</param>
    /// <param name="first">What people have to do first, if anything.</param>
    public HubException Differs(string place, string first = "") => new(HubFault.Corrupt,
        $"{Name} {place} is not the file that the adapters of {Entry} were trained on, whose SHA-256 is {Sha256}. {first}" +
        $"Get that file from commit {Commit} of the repository, then run `mesh models pull {Entry} --from {Name.File}`.");
}
