using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Hub.Presets;
using Mesh.Inference;
using Mesh.Inference.Loading;
using Mesh.Platform.Catalog;

namespace Mesh.Tool.Governance.Changes;

/// <summary>The files of a proposed expert, as people vote on them. What is wrong is said before anybody is asked.</summary>
internal static class ExpertFiles
{
    public static string ModelOf(string given, Terminal terminal)
    {
        var endpoint = Environment.GetEnvironmentVariable(HubAddress.EndpointVariable);
        if (ServerAddress.Is(given))
            return ServerAddress.FaultOf(given, isAtRunTime: true) is { } refusal
                ? throw ToolException.Usage(refusal)
                : ServerAddress.Parse(given).ToString();
        if (!ModelName.Is(given) && !HubAddress.Is(given, endpoint))
            return Checked(given, terminal);
        try
        {
            return Preset.ModelsOf(HubAddress.ToName(given, endpoint)) is [{ File: not null } name]
                ? name.ToString()
                : throw ToolException.Usage($"'{given}' does not name a single file. Use hf:OWNER/REPO/FILE.gguf, or a preset of one model.");
        }
        catch (Exception fault) when (fault is HubException or CatalogException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    /// <summary>With its hash, so that the vote is on these bytes. A path that is not on this machine may be on the workers'.</summary>
    public static AdapterSpec Pin(AdapterSpec adapter, Terminal terminal)
    {
        if (!File.Exists(adapter.Path))
        {
            if (!IsAbsolute(adapter.Path))
                throw ToolException.Usage($"The adapter '{adapter.Path}' does not exist.");
            terminal.Say($"The adapter '{adapter.Path}' is not on this machine. It is proposed without a hash: workers load whatever they have at that path.");
            return adapter;
        }
        try
        {
            AdapterFile.Check(adapter);
            using var file = File.OpenRead(adapter.Path);
            return adapter with { Path = Path.GetFullPath(adapter.Path), Sha256 = Convert.ToHexStringLower(SHA256.HashData(file)) };
        }
        catch (Exception fault) when (fault is ModelLoadException or IOException or UnauthorizedAccessException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    /// <summary>A file on this machine is read as a worker reads it.</summary>
    private static string Checked(string path, Terminal terminal)
    {
        if (Directory.Exists(path))
            throw ToolException.Usage($"'{path}' is a folder. Name a GGUF file.");
        if (!File.Exists(path))
        {
            if (!IsAbsolute(path))
                throw ToolException.Usage($"The model '{path}' does not exist. For a file that only the workers have, give its absolute path there.");
            terminal.Say($"The model '{path}' is not on this machine, so it was not checked.");
            return path;
        }
        try
        {
            LlamaModel.Inspect(new() { Id = ExpertId.FromText("proposed"), ModelPath = Path.GetFullPath(path), GpuLayers = 0 }, new());
        }
        catch (ModelLoadException fault) when (fault.NeededBytes > 0)
        {
            // The workers may have more memory than this machine.
        }
        catch (ModelLoadException fault)
        {
            throw ToolException.Usage(fault.Message);
        }
        return Path.GetFullPath(path);
    }

    /// <summary>On any system, since the workers' may be another.</summary>
    private static bool IsAbsolute(string path) => Path.IsPathRooted(path) || path is ['\\', ..] or [_, ':', ..];
}
