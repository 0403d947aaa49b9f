using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Testing.Npm;

namespace AppHost.Tests.Containers;

/// <summary>deploy/helm, through the real Helm.</summary>
internal static class Chart
{
    public const string Secret = "not-for-any-output";

    /// <summary>As from <c>mesh init --for helm --fleet a100 --fleet cpu</c>, with a model.</summary>
    private const string Founded = $$"""
        genesis: "{}"
        models: ["qwen3.5:4b", "hf:owner/repo"]
        fleets: { a100: {}, cpu: {} }
        secrets:
          { logKey: {{Secret}}, agentKey: {{Secret}}, apiKeysFile: {{Secret}},
            daprToken: {{Secret}}, appToken: {{Secret}}, redisPassword: {{Secret}}, postgresPassword: {{Secret}},
            nodeKeys: { governance: {{Secret}}, worker-1: {{Secret}}, worker-2: {{Secret}} },
            fleetKeys: { routers: {{Secret}}, a100: {{Secret}}, cpu: {{Secret}} },
            apiKeys: { governance: {{Secret}}, selfprompt: {{Secret}}, scaler: {{Secret}} } }
        """;

    public static string Folder { get; } = Path.Combine(Checkout.Root, "deploy", "helm");

    public static void SkipUnlessInstalled() => Skip.IfNot(Podman.IsThere("helm"), "helm is not installed.");

    /// <param name="values">YAML that overrides those of a founded mesh.</param>
    public static async Task<(int Code, string Output)> TemplateAsync(string values)
    {
        SkipUnlessInstalled();
        using var folder = new TemporaryFolder();
        string[] files = ["--values", folder.Write("founded.yaml", Founded), "--values", folder.Write("own.yaml", values)];
        return await Programs.RunAsync("helm", ["template", "mesh", Folder, "--namespace=team", .. files], folder.Path);
    }

    /// <summary>The objects by <c>Kind/name</c>.</summary>
    public static async Task<Dictionary<string, JsonNode>> RenderAsync(string values = "")
    {
        var (code, text) = await TemplateAsync(values);
        Assert.True(code == 0, text);
        return Parse(text).ToDictionary(item => $"{item["kind"]}/{item.Text("metadata.name")}");
    }

    public static JsonNode[] Parse(string yaml)
    {
        using var folder = new TemporaryFolder();
        return [.. Deployment.Yaml(folder.Write("objects.yaml", yaml), isTyped: true).OfType<object>().Select(JsonPaths.Node)];
    }
}
