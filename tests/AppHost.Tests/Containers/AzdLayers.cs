using System.Text.Json.Nodes;

namespace AppHost.Tests.Containers;

/// <summary>What the three layers of azure.yaml would make in an empty resource group.</summary>
internal static class AzdLayers
{
    public const string Registry = "images.test";

    /// <param name="parameters">Those in the file of <c>mesh init --for azure</c>.</param>
    /// <param name="replacements">Of the source, before those for what only Azure knows.</param>
    public static async Task<ILookup<string, JsonNode>> ResourcesAsync(
        JsonNode parameters, string gpu, string postgresHost, string serviceBus, params (string, string)[] replacements)
    {
        var given = parameters.AsObject().ToDictionary(one => one.Key, object (one) => one.Value!["value"]!);
        var keys = await Bicep.ResourcesAsync(given, "vault.bicep");
        var (vault, identity) = (keys["vaults"].Single().Text("name"), keys["userAssignedIdentities"].Single().Text("name"));
        var password = SecretAt($"https://{vault}.vault.azure.net/secrets/postgres-password", keys);
        var platform = await Bicep.ResourcesAsync(
            new() { ["vaultName"] = vault, ["identityName"] = identity, ["gpu"] = gpu, ["postgresPassword"] = password }, "platform/main.bicep",
            [.. replacements, ("${postgres.outputs.host}", postgresHost), ("serviceBus::dapr.listKeys().primaryConnectionString", $"'{serviceBus}'")]);
        var apps = await AppsAsync(vault, identity, gpu);
        return new[] { keys, platform, apps }.SelectMany(layer => layer).SelectMany(kind => kind, (kind, resource) => (kind.Key, resource))
            .ToLookup(one => one.Key, one => one.resource);
    }

    public static Task<ILookup<string, JsonNode>> AppsAsync(
        string vault, string identity, string gpu, string notify = "", JsonObject? oidc = null, string oidcVaultName = "",
        Dictionary<string, object>? more = null) => Bicep.ResourcesAsync(
        new(more ?? [])
        {
            ["vaultName"] = vault,
            ["identityName"] = identity,
            ["domain"] = Bicep.Domain,
            ["registry"] = Registry,
            ["tag"] = "latest",
            ["gpu"] = gpu,
            ["models"] = "/models",
            ["gateFile"] = "",
            ["notify"] = notify,
            ["oidc"] = oidc ?? [],
            ["oidcVaultName"] = oidcVaultName,
        },
        "apps/main.bicep", ("environment().suffixes.keyvaultDns", "'.vault.azure.net'"));

    public static string SecretAt(string url, ILookup<string, JsonNode> resources) => Assert.Single(
        resources["secrets"], secret => url == $"https://{secret.Text("name").Replace("/", ".vault.azure.net/secrets/")}").Text("properties.value");
}
