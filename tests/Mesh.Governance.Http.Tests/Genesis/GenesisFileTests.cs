using System.Text.Json;
using Mesh.Contracts.Texts;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.State;
using Mesh.Testing;

namespace Mesh.Governance.Http.Tests.Genesis;

public sealed class GenesisFileTests
{
    private readonly GenesisDocument _genesis = new TestMesh().Genesis();

    /// <summary>Stored data must keep its bytes. A new one must be left out unless its feature is used.</summary>
    [Fact]
    public void A_plain_genesis_has_only_the_released_fields()
    {
        const string Released = "(mesh version routing(ensemble() experts(admitted removed quarantined)) policy(minor_approvals major_review_seconds canary_share "
            + "canary_sessions canary_seconds signed_artifacts phase_thresholds governed_registration witness_liars) members(name key roles) nodes(name key"
            + " kind))";
        var (file, entry) = (JsonElement.Parse(_genesis.ToJson()), Drafts.Genesis(_genesis.Configuration, _genesis.Log).Body);
        Assert.Equal(["mesh", "log", "configuration"], file.EnumerateObject().Select(field => field.Name));
        Assert.Equal(["configuration", "log"], entry.EnumerateObject().Select(field => field.Name));
        Assert.All([file, entry], json => Assert.Equal(Released, Shape(json.GetProperty("configuration"))));

        static string Shape(JsonElement json) => json.ValueKind switch
        {
            JsonValueKind.Object => $"({string.Join(' ', json.EnumerateObject().Select(field => field.Name + Shape(field.Value)))})",
            JsonValueKind.Array => string.Concat(json.EnumerateArray().Select(Shape).Distinct()),
            _ => "",
        };
    }

    [Theory, InlineData("\"version\"", "\"weather\": 1, \"version\""), InlineData("\"oncall\"", "\"gardener\"")]
    public void One_of_a_newer_release_asks_for_an_upgrade(string known, string later)
    {
        using var folder = new TemporaryFolder();
        Assert.Throws<NewerFormatException>(() => GenesisFile.Read(folder.Write("genesis.json", _genesis.ToJson().Replace(known, later))));
    }
}
