using System.Text.Json.Nodes;
using Mesh.Testing;

namespace AppHost.Tests.Containers;

/// <param name="Name">That of its Deployment, or the one that its StatefulSet gives it.</param>
internal sealed record Pod(string Name, JsonNode Template)
{
    public bool Has(JsonNode labels) => labels.AsObject().All(label => JsonNode.DeepEquals(Template.At("metadata.labels")![label.Key], label.Value));
}

/// <summary>What Kubernetes' controllers make of deploy/kubernetes.</summary>
internal static class Workloads
{
    /// <summary>With the claims that StatefulSets make.</summary>
    public static IEnumerable<JsonNode> Manifests() => Directory.GetFiles(Path.Combine(Checkout.Root, "deploy", "kubernetes"), "*.yaml")
        .SelectMany(file => Deployment.Yaml(file, isTyped: true)).Select(JsonPaths.Node).SelectMany(manifest => ClaimsOf(manifest).Prepend(manifest));

    public static IEnumerable<Pod> Pods() => Manifests().SelectMany(manifest => manifest.Text("kind") == "Deployment"
        ? [new(manifest.Text("metadata.name"), manifest.At("spec.template")!)]
        : Replicas(manifest).Select(name => Replica(manifest, name)));

    private static IEnumerable<string> Replicas(JsonNode set) => set.Text("kind") != "StatefulSet" ? []
        : Enumerable.Range(int.Parse(set.Text("spec.ordinals.start")), int.Parse(set.Text("spec.replicas"))).Select(ordinal => $"{set.Text("metadata.name")}-{ordinal}");

    private static IEnumerable<JsonNode> ClaimsOf(JsonNode set) =>
        from pod in Replicas(set)
        from claim in set.All("spec.volumeClaimTemplates")
        select JsonPaths.Node(new { kind = "PersistentVolumeClaim", metadata = new { name = $"{claim.Text("metadata.name")}-{pod}" } });

    private static Pod Replica(JsonNode set, string name)
    {
        var template = set.At("spec.template")!.DeepClone();
        template.At("metadata.labels")!["statefulset.kubernetes.io/pod-name"] = name;
        foreach (var claim in set.All("spec.volumeClaimTemplates").Select(claim => claim.Text("metadata.name")))
            template["spec"]!.Append("volumes", new { name = claim, persistentVolumeClaim = new { claimName = $"{claim}-{name}" } });
        foreach (var variable in template.All("spec.containers").SelectMany(container => container.All("env")))
            if (variable.Text("valueFrom.fieldRef.fieldPath") == "metadata.name")
                variable["value"] = name;
        return new(name, template);
    }
}
