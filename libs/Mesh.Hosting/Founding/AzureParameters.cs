using System.Text;
using System.Text.Json.Nodes;
using Mesh.Platform.Files;

namespace Mesh.Hosting.Founding;

/// <summary>
/// Makes the folder the first layer of <c>azure.yaml</c>. azd reads parameters only beside their template, so the folder gets a template too.
/// A <c>.bicepparam</c> file could read them from anywhere, but <c>azd --debug</c> prints what that compiles to.
/// </summary>
public static class AzureParameters
{
    public const string Platform = "azure";

    private const string Layer = "deploy/azure/keys";

    private const string Template = """
        // Written by `mesh init --for azure`, for `azd up`.
        param genesisBase64 string
        @secure()
        param secrets object

        module vault '../vault.bicep' = { params: { genesisBase64: genesisBase64, secrets: secrets } }

        output MESH_VAULT string = vault.outputs.MESH_VAULT
        output MESH_IDENTITY string = vault.outputs.MESH_IDENTITY
        """;

    /// <returns>The next step, for people.</returns>
    public static string Write(string folder, PreparedDeployment deployment)
    {
        var secrets = deployment.Secrets.DeepClone().AsObject();
        secrets["apiKeysFileBase64"] = Encoded($"{secrets["apiKeysFile"]}");
        secrets.Remove("apiKeysFile");
        var file = new JsonObject
        {
            ["$schema"] = "https://schema.management.azure.com/schemas/2019-04-01/deploymentParameters.json#",
            ["contentVersion"] = "1.0.0.0",
            ["parameters"] = new JsonObject
            {
                ["genesisBase64"] = new JsonObject { ["value"] = Encoded(deployment.Genesis.ToJson().ReplaceLineEndings("\n")) },
                ["secrets"] = new JsonObject { ["value"] = secrets },
            },
        };
        Write("main.parameters.json", file.ToJsonString(new() { WriteIndented = true }));
        Write("main.bicep", Template);
        return Path.TrimEndingDirectorySeparator(folder).Replace('\\', '/').EndsWith($"/{Layer}", StringComparison.Ordinal) ? "azd up"
            : $"move that folder to {Layer} in the checkout, and run `azd up` there.";

        void Write(string name, string text) => DurableFile.Write(Path.Combine(folder, name), Encoding.UTF8.GetBytes(text + "\n"));
    }

    /// <summary>azd expands variables in parameters, which alters a text with '$' or a backslash.</summary>
    private static string Encoded(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
