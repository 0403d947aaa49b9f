using System.Text.RegularExpressions;
using Mesh.Testing;
using YamlDotNet.Core;
using YamlDotNet.Serialization;
using Map = System.Collections.Generic.Dictionary<object, object>;

namespace AppHost.Tests.Containers;

/// <summary>A process of the mesh as a file in deploy/ starts it.</summary>
/// <param name="Settings">Those beginning with <c>Mesh__</c>, also the image's own.</param>
internal sealed record Deployed(string Name, string Image, string AppId, IReadOnlyDictionary<string, string> Settings);

/// <summary>What the files in deploy/ start.</summary>
internal static partial class Deployment
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "deploy");

    /// <summary>The tag that Compose pins, which deploy/local-images gives to the installed Dapr.</summary>
    public static string DaprVersion =>
        JsonPaths.Node(Yaml(Path.Combine(Folder, "compose.yaml")).Single()).Text("x-sidecar.image").Split(':')[1];

    public static IReadOnlyList<Deployed> Compose()
    {
        var file = (Map)Yaml(Path.Combine(Folder, "compose.yaml")).Single();
        var services = ((Map)file["services"]).ToDictionary(s => (string)s.Key, s => (Map)s.Value);
        return [.. services.Where(s => services.ContainsKey($"{s.Key}-dapr")).Select(s => Of(s.Key, (string)s.Value["image"], FlagOf((List<object>)services[$"{s.Key}-dapr"]["command"], "--app-id"),
            ((Map)s.Value["environment"]).Select(e => ((string)e.Key, (string)e.Value))))];
    }

    public static IReadOnlyList<Deployed> Kubernetes()
    {
        var common = Workloads.Manifests().Single(m => m.Text("kind") == "ConfigMap")["data"]!.AsObject().Select(s => (s.Key, $"{s.Value}")).ToArray();
        return [.. Workloads.Pods().Where(pod => pod.Template.At("metadata.annotations") is not null).Select(pod =>
        {
            var container = pod.Template.All("spec.containers").Single();
            var own = container.All("env").Where(e => e["value"] is not null).Select(e => (e.Text("name"), e.Text("value")));
            return Of(pod.Name, container.Text("image"), $"{pod.Template.At("metadata.annotations")!["dapr.io/app-id"]}", common.Concat(own));
        })];
    }

    /// <summary>An app that brings its own Dapr gives it the app's name.</summary>
    public static async Task<IReadOnlyList<Deployed>> AzureAsync() => [.. (await Bicep.ExistingResourcesApps).Select(app =>
    {
        var container = app.All("properties.template.containers")[0];
        var appId = app.At("properties.configuration.dapr.appId") ?? app["name"];
        var settings = container.All("env").Select(one => (one.Text("name"), one.Text("value")));
        return Of(app.Text("name"), container.Text("image").Split(':')[0], $"{appId}", settings);
    })];

    public static IEnumerable<object> Yaml(string path) => Yaml(path, isTyped: false);

    /// <param name="isTyped">Numbers and truths are no texts.</param>
    public static IEnumerable<object> Yaml(string path, bool isTyped)
    {
        using var text = File.OpenText(path);
        var parser = new MergingParser(new Parser(text));
        var reader = (isTyped ? new DeserializerBuilder().WithAttemptingUnquotedStringTypeDeserialization() : new DeserializerBuilder()).Build();
        parser.Consume<YamlDotNet.Core.Events.StreamStart>();
        while (parser.Accept<YamlDotNet.Core.Events.DocumentStart>(out _))
            yield return reader.Deserialize<object>(parser)!;
    }

    private static Deployed Of(string name, string image, string appId, IEnumerable<(string Name, string Value)> settings) =>
        new(name, image, appId, ImageSettings(image).Concat(settings).Where(s => s.Name.StartsWith("Mesh__", StringComparison.Ordinal)).GroupBy(s => s.Name).ToDictionary(s => s.Key, s => s.Last().Value));

    /// <summary>Of deploy/Images.targets; the second group there is the worker's.</summary>
    private static IEnumerable<(string Name, string Value)> ImageSettings(string image)
    {
        var groups = File.ReadAllText(Path.Combine(Folder, "Images.targets")).Split("</ItemGroup>");
        return groups.Take(image == "mesh-worker" ? 2 : 1).SelectMany(group => ImageVariable().Matches(group)).Select(m => (m.Groups[1].Value, m.Groups[2].Value));
    }

    private static string FlagOf(List<object> command, string flag) => (string)command[command.IndexOf(flag) + 1];

    [GeneratedRegex("<ContainerEnvironmentVariable Include=\"([^\"]+)\" Value=\"([^\"]*)\"")]
    private static partial Regex ImageVariable();
}
