using System.Text;
using System.Text.Json.Nodes;
using Mesh.Platform.Files;

namespace Mesh.Tool.Governance.Founding;

/// <summary>The parameters for <c>deploy/azure</c>, as a parameter file of Azure Resource Manager.</summary>
internal static class AzureParameters
{
    public const string Platform = "azure";

    public static void Write(Terminal terminal, string folder, PreparedDeployment deployment)
    {
        var file = new JsonObject
        {
            ["$schema"] = "https://schema.management.azure.com/schemas/2019-04-01/deploymentParameters.json#",
            ["contentVersion"] = "1.0.0.0",
            ["parameters"] = new JsonObject
            {
                ["genesis"] = new JsonObject { ["value"] = deployment.Genesis.ToJson().ReplaceLineEndings("\n") },
                ["secrets"] = new JsonObject { ["value"] = deployment.Secrets },
            },
        };
        var path = Path.Combine(folder, "parameters.json");
        DurableFile.Write(path, Encoding.UTF8.GetBytes(file.ToJsonString(new() { WriteIndented = true }) + "\n"));
        terminal.Say($"The parameters are in {path}. Next: azd up");
    }
}
