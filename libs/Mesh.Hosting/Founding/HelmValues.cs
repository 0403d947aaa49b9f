using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Mesh.Platform.Files;

namespace Mesh.Hosting.Founding;

/// <summary>The values for <c>deploy/helm</c>. Helm reads JSON as YAML.</summary>
public static class HelmValues
{
    public const string Platform = "helm";

    /// <returns>The next step, for people.</returns>
    public static string Write(string folder, PreparedDeployment deployment)
    {
        var values = new JsonObject
        {
            ["genesis"] = deployment.Genesis.ToJson().ReplaceLineEndings("\n"),
            ["secrets"] = deployment.Secrets,
            ["fleets"] = new JsonObject(deployment.WorkerFleets.Select(name => KeyValuePair.Create(name, (JsonNode?)new JsonObject()))),
        };
        var path = Path.Combine(folder, "values.json");
        var text = values.ToJsonString(new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        DurableFile.Write(path, Encoding.UTF8.GetBytes(text + "\n"));
        return $"helm upgrade --install mesh deploy/helm -n mesh --create-namespace --values {path} --values YOUR-VALUES.yaml";
    }
}
