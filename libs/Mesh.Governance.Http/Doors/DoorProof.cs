using System.Globalization;
using System.Text;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Http.Doors;

/// <summary>A gateway's signed statement to the router that a request came from a machine's door. The machine never sees it.</summary>
public static class DoorProof
{
    /// <summary>Doors have paths of their own, so that a router that does not know them answers 404 instead of taking the machine for an admin.</summary>
    public const string Prefix = "/door";

    /// <summary>A door asks this for a sign of life.</summary>
    public const string ProbePath = Prefix + "/alive";

    public const string Header = "x-mesh-door";
    private const string Kind = "mesh-door/v1";
    private const int MaxLength = 2048, MaxSkewSeconds = 300;

    public static string Sign(IMeshNode gateway, Machine machine, DateTimeOffset now) => Convert.ToBase64String(Encoding.UTF8.GetBytes(
        gateway.Sign($"{Kind}\n{gateway.Configuration!.Mesh}\n{gateway.Name}\n{machine.Name}\n{machine.Key}\n{now.ToUnixTimeSeconds()}\n")!.ToString()));

    /// <returns>The machine's name and key. Null: no worker of this mesh has signed it lately.</returns>
    public static (string Name, string Key)? Verify(string proof, MeshConfiguration? configuration, DateTimeOffset now)
    {
        if (proof.Length > MaxLength || configuration is null)
            return null;
        try
        {
            var note = SignedNote.Parse(Encoding.UTF8.GetString(Convert.FromBase64String(proof)));
            return note.Text.Split('\n') is [Kind, var mesh, var gateway, var machine, var key, var time, ""] && mesh == configuration.Mesh
                && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var signed) && Math.Abs(now.ToUnixTimeSeconds() - signed) <= MaxSkewSeconds
                && configuration.Nodes.Any(node => node.Name == gateway && node.Kind == NodeKind.Worker && note.IsSignedBy(node.Verifier.As(KeyKind.Note)))
                ? (machine, key) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
