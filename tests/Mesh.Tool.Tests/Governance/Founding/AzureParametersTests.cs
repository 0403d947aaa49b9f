using System.Text;
using System.Text.Json.Nodes;
using Mesh.Governance.Http.Genesis;
using Mesh.Ledger.Signing;
using Mesh.Testing;

namespace Mesh.Tool.Tests.Governance.Founding;

public sealed class AzureParametersTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_folder_is_a_layer_with_the_parameters_and_outputs_of_the_vault()
    {
        var keys = Path.Combine(_folder.Path, "deploy", "azure", "keys");
        Assert.Contains("Next: azd up", await InitAsync(keys + Path.DirectorySeparatorChar));
        Assert.Equal(Declared(Path.Combine(Checkout.Root, "deploy", "azure", "vault.bicep")), Declared(Path.Combine(keys, "main.bicep")));

        var parameters = JsonNode.Parse(File.ReadAllText(Path.Combine(keys, "main.parameters.json")))!["parameters"]!.AsObject();
        var genesis = _folder.Write("genesis.json", Decoded(parameters["genesisBase64"]!["value"]));
        Assert.Equal(GenesisFile.Read(Path.Combine(keys, "genesis.json"))!.ToJson(), GenesisFile.Read(genesis)!.ToJson());
        Assert.Contains("scaler", Decoded(parameters["secrets"]!["value"]!["apiKeysFileBase64"]));
        // azd would alter these.
        Assert.All(["$", @"\\"], special => Assert.DoesNotContain(special, parameters.ToJsonString()));
    }

    [Fact]
    public async Task Another_folder_has_to_be_moved() =>
        Assert.Contains("move that folder to deploy/azure/keys", await InitAsync(Path.Combine(_folder.Path, "made")));

    private async Task<string> InitAsync(string folder)
    {
        List<string> words = ["init", "--for", "azure", "--mesh", "lab", "--out", folder];
        foreach (var (name, roles) in new[] { ("ada", "admin,approver"), ("bob", "approver,oncall"), ("eve", "approver,deployer") })
        {
            using var key = SigningKey.Create(name);
            words.AddRange(["--member", $"{name}={key.Verifier.Text}:{roles}"]);
        }
        var ran = await new CommandLine("http://127.0.0.1:1", _folder.Path).RunAsync([.. words]);
        Assert.True(ran.Code == 0, ran.Error);
        return ran.Error;
    }

    private static string[] Declared(string template) =>
    [
        .. File.ReadLines(template).Where(line => line.Split(' ') is ["@secure()"] or ["output", ..] or ["param", _, _])
            .Select(line => line.Split(" = ")[0]),
    ];

    private static string Decoded(JsonNode? text) => Encoding.UTF8.GetString(Convert.FromBase64String($"{text}"));
}
