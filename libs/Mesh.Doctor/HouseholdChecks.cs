using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Starting;
using Mesh.Joining.Computers;
using Mesh.Joining.Dialling;
using Mesh.Platform.Paths;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>Whether this computer, its home and its phones reach each other. Each check is silent where all is well.</summary>
internal static class HouseholdChecks
{
    public static Finding[] Phones(IConfiguration settings, string data) =>
        LastStart.Read(data)?.ContainsKey(StartArguments.Host) != true && LockedOut.Find(data, settings) is var (message, remedy)
            ? [Finding.Warning("phones", message, remedy)] : [];

    public static IEnumerable<Finding> Home(string data)
    {
        if (ReplacedHome.IsMarked(data))
            yield return Finding.Warning("home", ReplacedHome.Warning, ReplacedHome.Remedy);
        if (DoorAddress.FolderOf(data) is { } folder && AloneNote.Read(folder) is { } why)
            yield return Finding.Warning("home", $"This machine cannot reach its mesh. {why}",
                "Start the home, or name its address with `mesh join ADDRESS`. The machine returns by itself.");
        if (new JoinedComputer(data).Refusal is { } refusal)
            yield return Finding.Warning("home", refusal, JoinedComputer.AfterRefusal);
    }
}
