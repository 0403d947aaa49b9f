using Mesh.Ensemble.Gating;
using Mesh.Platform.Files;

namespace Mesh.Tool.Governance.Changes;

/// <summary>A gate file that people sign or vote on. What a router would refuse is said before anybody is asked.</summary>
internal static class GateFiles
{
    private const int MaxBytes = 1 << 20;

    /// <exception cref="ToolException">It cannot be read, or is no gate.</exception>
    public static byte[] Read(string path)
    {
        var bytes = Files.ReadBytes(path, MaxBytes);
        try
        {
            GateModel.Load(path, (name, _) => TextFile.Decode(bytes, name));
            return bytes;
        }
        catch (InvalidDataException fault)
        {
            throw ToolException.Usage(fault.Message);
        }
    }
}
