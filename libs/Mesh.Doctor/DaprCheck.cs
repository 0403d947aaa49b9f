using CommunityToolkit.Aspire.Hosting.Dapr;
using CommunityToolkit.Aspire.Hosting.Dapr.Trial;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>Which sidecar AppHost would choose. Its trial start of Dapr is left out: that writes files and may take half a minute.</summary>
internal static class DaprCheck
{
    private static readonly string Install = $"run `dapr init --slim` with Dapr {DaprRuntime.Oldest} or newer";

    public static async Task<Finding> RunAsync(IConfiguration settings, TimeProvider time)
    {
        if (Installation.IsArchive)
            return settings["Mesh:Sidecar"] is { Length: > 0 } sidecar && !sidecar.Equals("embedded", StringComparison.OrdinalIgnoreCase)
                ? Finding.Error("dapr", $"Mesh__Sidecar is '{sidecar}', but this installation has only the embedded sidecar.", "Remove Mesh__Sidecar.")
                : Finding.Ok("dapr", "The embedded sidecar is used.");
        try
        {
            return await DaprRuntime.Find(settings, chosen: null).CheckAsync(_ => Task.CompletedTask, time) switch
            {
                { Notice: { } notice } => Finding.Warning("dapr", notice, $"The embedded sidecar works. To use Dapr instead, {Install}."),
                { Folder: null } when settings["Mesh:Sidecar"] is { Length: > 0 } => Finding.Ok("dapr", "The embedded sidecar is used, as Mesh__Sidecar says."),
                { Folder: null } when settings["DAPRD"] is { Length: > 0 } named =>
                    Finding.Warning("dapr", $"DAPRD is '{named}', but daprd is not there. The embedded sidecar is used.", "Correct DAPRD, or remove it."),
                { Folder: null } => Finding.Ok("dapr", $"Not installed, so the embedded sidecar is used. To use Dapr instead, {Install}."),
                { Version: null } forced => Finding.Error("dapr", $"The daprd in {forced.Folder} does not print its version.", $"Remove Mesh__Sidecar, or {Install}."),
                var old when old.Version < DaprRuntime.Oldest =>
                    Finding.Warning("dapr", $"Dapr {old.Version} in {old.Folder} is older than {DaprRuntime.Oldest}.", $"Remove Mesh__Sidecar, or {Install}."),
                var found => Finding.Ok("dapr", $"Dapr {found.Version} in {found.Folder} is used{(found.IsForced ? "" : " if it starts, else the embedded sidecar")}."),
            };
        }
        catch (UnusableDaprException fault)
        {
            return Finding.Error("dapr", fault.Message, $"Remove Mesh__Sidecar to let the mesh choose. To install Dapr, {Install}.");
        }
    }
}
