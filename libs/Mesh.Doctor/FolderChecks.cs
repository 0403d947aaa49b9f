using Dapr.Sidecar.Storage;
using Mesh.Hub;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>The data folder, the download cache and the models' files.</summary>
internal static class FolderChecks
{
    /// <summary>The prompt cache alone may take 1 GB, and a model of 8 billion parameters takes 5 GB.</summary>
    private const long MinForData = 1_000_000_000, MinForDownloads = 5_000_000_000;

    public static Finding Data(string folder)
    {
        const string Other = "choose another folder with Mesh__Data.";
        if (WhyNotWritable(folder) is { } why)
            return Finding.Error("data", $"{folder} is not writable: {why}", $"Make it a folder that this user can write to, or {Other}");
        try
        {
            DataFormat.Check(Path.Combine(folder, "dapr"));
        }
        catch (FormatException)
        {
            return Finding.Error("data", $"{folder} has a format that this version cannot read.", $"Start the version that wrote it, or {Other}");
        }
        return Space("data", folder, MinForData, Other);
    }

    /// <summary>The bundled models need none, so nothing here is an error.</summary>
    public static Finding Downloads(IConfiguration settings)
    {
        const string Other = "choose another folder with HF_HUB_CACHE.";
        try
        {
            var folder = HubSettings.From(name => settings[name]).Cache;
            return WhyNotWritable(folder) is { } why
                ? Finding.Warning("downloads", $"{folder} is not writable: {why}", $"Make it a folder that this user can write to, or {Other}")
                : Space("downloads", folder, MinForDownloads, Other);
        }
        catch (HubException fault)
        {
            return Finding.Warning("downloads", fault.Message, "Correct the variable. Until then, no model can be downloaded.");
        }
    }

    /// <summary>Whether the hub has a named model is not asked.</summary>
    public static Finding Models(IConfiguration settings)
    {
        const string Remedy = "Correct Mesh__Models, or remove it to use the bundled models.";
        try
        {
            var given = settings["Mesh:Models"] is { Length: > 0 } named ? named : null;
            var models = given is null ? Installation.Models : Preset.ExpandAll(GivenPath.Here.ResolveAll(given), Installation.Models);
            var paths = ModelCatalog.ReadAll(models, Environment.CurrentDirectory).Experts.Select(spec => spec.ModelPath).ToArray();
            foreach (var name in paths.Where(ModelName.IsOfHub))
                HubName.Parse(name);
            if (paths.Length == 0)
                return Finding.Error("models", "No model was found.", Remedy);
            return Array.Find(paths, path => !ModelName.IsOfHub(path) && !ServerAddress.Is(path) && !File.Exists(path)) is { } missing
                ? Finding.Warning("models", $"'{missing}' does not exist.", Remedy)
                : Finding.Ok("models", $"{paths.Length} {(given is null ? "bundled" : "in Mesh__Models")}");
        }
        catch (Exception fault) when (fault is CatalogException or HubException)
        {
            return Finding.Error("models", fault.Message.ReplaceLineEndings(" "), Remedy);
        }
    }

    private static Finding Space(string check, string folder, long min, string other)
    {
        var nearest = Nearest(folder);
        var found = $"{folder} {(nearest == folder ? "is writable" : "can be created")}";
        // DriveInfo knows no Windows share.
        if (OperatingSystem.IsWindows() && nearest.StartsWith(@"\\", StringComparison.Ordinal))
            return Finding.Ok(check, found);
        var free = new DriveInfo(nearest).AvailableFreeSpace;
        found += $", {Sizes.Of(free)} free";
        return free < min ? Finding.Warning(check, $"{found}. That is less than {Sizes.Of(min)}.", $"Free some disk space, or {other}") : Finding.Ok(check, found);
    }

    /// <summary>Only trying tells: access lists, read-only mounts and root all differ from what the modes say.</summary>
    private static string? WhyNotWritable(string folder)
    {
        var nearest = Nearest(folder);
        if (File.Exists(nearest))
            return $"{(nearest == folder ? "it" : nearest)} is a file.";
        if (!Directory.Exists(nearest))
            return $"{nearest} does not exist.";
        try
        {
            Directory.CreateDirectory(Path.Combine(nearest, $".mesh-doctor-{Guid.NewGuid():N}")).Delete();
            return null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return fault is UnauthorizedAccessException ? "permission denied." : $"nothing can be created in {nearest}.";
        }
    }

    /// <summary>The path, or the closest one above it that exists.</summary>
    private static string Nearest(string path) => Path.Exists(path) || Path.GetDirectoryName(path) is not { } above ? path : Nearest(above);
}
